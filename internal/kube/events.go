package kube

import (
	"cmp"
	"context"
	"net/url"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
)

// EventsOf reads at most 500 events of an object, and returns the oldest first. The API server reads all
// events of the namespace from etcd to find them.
func (c *Client) EventsOf(ctx context.Context, namespace, uid string) ([]corev1.Event, error) {
	query := url.Values{"fieldSelector": {"involvedObject.uid=" + uid}, "limit": {"500"}}
	var list corev1.EventList
	if err := c.Get(ctx, "/api/v1/namespaces/"+url.PathEscape(namespace)+"/events?"+query.Encode(), &list); err != nil {
		return nil, err
	}
	slices.SortStableFunc(list.Items, func(a, b corev1.Event) int { return LastSeen(&a).Compare(LastSeen(&b)) })
	return list.Items, nil
}

// LastSeen returns when an event last happened. Components set different fields.
func LastSeen(e *corev1.Event) time.Time {
	return cmp.Or(e.LastTimestamp.Time, e.EventTime.Time, e.CreationTimestamp.Time)
}

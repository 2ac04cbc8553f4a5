package cluster

import (
	"context"
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/grapevine-mesh/grapevine/internal/kube"
)

// eventLifetime is how long an event describes the present. Controllers retry after 17 minutes at the latest.
const eventLifetime = 20 * time.Minute

// eventCache has the events of objects, by UID. They are too expensive to fetch in each run.
type eventCache map[string]fetchedEvents

type fetchedEvents struct {
	at    time.Time
	items []corev1.Event
}

type event struct {
	reason, message string
	at              time.Time
}

// newest returns the last recent event that has one of the reasons, and the zero value if there is none.
func (c eventCache) newest(ctx context.Context, api *kube.Client, now time.Time, namespace, uid string, reasons ...string) (event, error) {
	maps.DeleteFunc(c, func(_ string, events fetchedEvents) bool { return now.Sub(events.at) > patience })
	events, isKnown := c[uid]
	if !isKnown {
		items, err := api.EventsOf(ctx, namespace, uid)
		if err != nil {
			return event{}, err
		}
		events = fetchedEvents{at: now, items: items}
		c[uid] = events
	}
	for _, item := range slices.Backward(events.items) {
		if at := kube.LastSeen(&item); slices.Contains(reasons, item.Reason) && now.Sub(at) < eventLifetime {
			return event{reason: item.Reason, message: item.Message, at: at}, nil
		}
	}
	return event{}, nil
}

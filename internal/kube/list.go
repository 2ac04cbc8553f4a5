package kube

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"
)

const (
	pageSize = 100
	// fewInNamespace is the number of summaries up to which a namespace may use List.Spare.
	fewInNamespace = 20
)

// Getter reads an object or a list, as Client does.
type Getter interface {
	Get(ctx context.Context, path string, into any) error
}

// List keeps a summary of some objects of a resource. It reads them page by page, so a long list needs little memory, and
// can be read over several runs of a check. It is not for concurrent use.
type List[Object, Summary any] struct {
	Path     string // such as /api/v1/pods
	Selector string // of fields; may be empty
	Labels   string // a selector; may be empty
	Limit    int    // of summaries; further objects are left out
	Spare    int    // further summaries, for the namespaces that have few when the limit is reached
	// Summarize returns false for an object that need not be kept.
	Summarize func(*Object) (Summary, bool)

	// Kept has the summaries by namespace/name, or by name if there is no namespace. It is nil until the first list is complete.
	Kept map[string]Summary

	version  string             // of Kept
	listed   map[string]Summary // by the list that is in progress
	nextPage string
	counts   map[string]int // of the summaries in the newest list, by namespace
}

// All returns the summaries, sorted by namespace and name.
func (l *List[Object, Summary]) All() []Summary {
	summaries := make([]Summary, 0, len(l.Kept))
	for _, key := range slices.Sorted(maps.Keys(l.Kept)) {
		summaries = append(summaries, l.Kept[key])
	}
	return summaries
}

// IsFull reports whether objects may have been left out.
func (l *List[Object, Summary]) IsFull() bool { return len(l.Kept) >= l.Limit }

// ReadPage reads the next page. The last one replaces Kept, and the next call begins a new list.
func (l *List[Object, Summary]) ReadPage(ctx context.Context, api Getter) (isLast bool, err error) {
	if l.nextPage == "" {
		l.listed = map[string]Summary{}
		l.counts = map[string]int{}
	}
	query := url.Values{"fieldSelector": {l.Selector}, "labelSelector": {l.Labels}, "limit": {strconv.Itoa(pageSize)}, "continue": {l.nextPage}}
	var page struct {
		Metadata metav1.ListMeta
		Items    []json.RawMessage
	}
	if err := api.Get(ctx, l.Path+"?"+query.Encode(), &page); err != nil {
		apiErr, ok := errors.AsType[*Error](err)
		refusesToken := ok && slices.Contains([]int{http.StatusGone, http.StatusBadRequest}, apiErr.Code)
		if refusesToken {
			l.nextPage = ""
		}
		return false, err
	}
	for _, item := range page.Items {
		if _, _, err := l.store(l.listed, watch.Added, item); err != nil {
			return false, err
		}
	}
	l.nextPage = page.Metadata.Continue
	if l.nextPage != "" {
		return false, nil
	}
	l.Kept = l.listed
	l.version = page.Metadata.ResourceVersion
	return true, nil
}

func (l *List[Object, Summary]) store(into map[string]Summary, change watch.EventType, content []byte) (object *Object, version string, err error) {
	var identity struct {
		Metadata struct{ Namespace, Name, ResourceVersion string }
	}
	object = new(Object)
	if err := errors.Join(json.Unmarshal(content, &identity), json.Unmarshal(content, object)); err != nil {
		return nil, "", fmt.Errorf("reading an object of %s: %w", l.Path, err)
	}
	namespace := identity.Metadata.Namespace
	key := strings.TrimPrefix(namespace+"/"+identity.Metadata.Name, "/")
	if _, isKept := into[key]; isKept {
		delete(into, key)
		l.counts[namespace]--
	}
	limit := l.Limit
	if l.counts[namespace] < fewInNamespace {
		limit += l.Spare
	}
	summary, isNeeded := l.Summarize(object)
	if isNeeded && change != watch.Deleted && len(into) < limit {
		into[key] = summary
		l.counts[namespace]++
	}
	return object, identity.Metadata.ResourceVersion, nil
}

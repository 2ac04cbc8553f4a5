package cluster

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/kube"
)

const (
	pageSize    = 100
	pagesPerRun = 20     // a longer list continues in the next run
	maxKept     = 10_000 // summaries in one mirror
	// maxWatches are followed by a new list. After a restore of etcd, a watch may miss changes without an error.
	maxWatches = 180
)

// mirror keeps a summary of some objects of a resource. It lists them rarely, and otherwise fetches only their changes, with a
// watch of one second in each run. So a quiet cluster costs one empty response, however large it is.
type mirror[Object, Summary any] struct {
	path, selector string
	// summarize returns false for an object that need not be kept.
	summarize func(*Object) (Summary, bool)
	// onChange may be nil. It is called for each change after the list.
	onChange func(watch.EventType, *Object)

	kept     map[string]Summary // by namespace/name; nil until the first list is complete
	listed   map[string]Summary // by the list that is in progress
	watches  int                // since the last list
	nextPage string
	version  string // from which the next watch starts; empty: a list is needed
}

// identity is what a mirror reads of any object.
type identity struct {
	Metadata struct{ Namespace, Name, ResourceVersion string }
}

// all returns the summaries, sorted by namespace and name.
func (m *mirror[Object, Summary]) all() []Summary {
	summaries := make([]Summary, 0, len(m.kept))
	for _, key := range slices.Sorted(maps.Keys(m.kept)) {
		summaries = append(summaries, m.kept[key])
	}
	return summaries
}

func (m *mirror[Object, Summary]) isCurrent() bool { return m.version != "" }

func (m *mirror[Object, Summary]) update(ctx context.Context, api *kube.Client) error {
	if m.watches >= maxWatches {
		m.version = ""
	}
	if m.isCurrent() {
		m.watches++
		if err := m.fetchChanges(ctx, api); err != nil {
			return err
		}
	}
	// No page begins in the second half of the time, so that a long list is no timeout.
	firstHalf, cancel := check.Part(ctx, 0.5)
	defer cancel()
	for page := 0; page < pagesPerRun && !m.isCurrent() && firstHalf.Err() == nil; page++ {
		if err := m.fetchPage(ctx, api); err != nil || m.nextPage == "" {
			return err
		}
	}
	return nil
}

func (m *mirror[Object, Summary]) fetchPage(ctx context.Context, api *kube.Client) error {
	if m.nextPage == "" {
		m.listed = map[string]Summary{}
	}
	query := url.Values{"fieldSelector": {m.selector}, "limit": {strconv.Itoa(pageSize)}, "continue": {m.nextPage}}
	var page struct {
		Metadata metav1.ListMeta
		Items    []json.RawMessage
	}
	if err := api.Get(ctx, m.path+"?"+query.Encode(), &page); err != nil {
		if apierrors.IsResourceExpired(err) || apierrors.IsGone(err) {
			m.nextPage = ""
		}
		return err
	}
	for _, item := range page.Items {
		if _, _, err := m.store(m.listed, watch.Added, item); err != nil {
			return err
		}
	}
	m.nextPage = page.Metadata.Continue
	if m.nextPage == "" {
		m.kept = m.listed
		m.watches = 0
		m.version = page.Metadata.ResourceVersion
	}
	return nil
}

func (m *mirror[Object, Summary]) fetchChanges(ctx context.Context, api *kube.Client) error {
	query := url.Values{"fieldSelector": {m.selector}, "watch": {"true"}, "timeoutSeconds": {"1"}, "resourceVersion": {m.version}}
	answer := api.Request(ctx, m.path+"?"+query.Encode())
	if answer.Code == http.StatusGone {
		m.version = ""
		return nil
	}
	// Of a response that was too long, the complete events count. The next run gets the rest.
	isCutOff := answer.Err != nil && bytes.ContainsRune(answer.Body, '\n')
	if err := kube.CheckResponse(&answer, m.path); err != nil && !isCutOff {
		return err
	}
	for line := range bytes.Lines(answer.Body[:bytes.LastIndexByte(answer.Body, '\n')+1]) {
		var event struct {
			Type   watch.EventType
			Object json.RawMessage
		}
		if err := json.Unmarshal(line, &event); err != nil {
			return fmt.Errorf("reading a change of %s: %w", m.path, err)
		}
		if event.Type == watch.Error { // the version is too old
			m.version = ""
			return nil
		}
		object, version, err := m.store(m.kept, event.Type, event.Object)
		if err != nil {
			return err
		}
		m.version = version
		if m.onChange != nil {
			m.onChange(event.Type, object)
		}
	}
	return nil
}

func (m *mirror[Object, Summary]) store(into map[string]Summary, change watch.EventType, content []byte) (object *Object, version string, err error) {
	var id identity
	object = new(Object)
	if err := errors.Join(json.Unmarshal(content, &id), json.Unmarshal(content, object)); err != nil {
		return nil, "", fmt.Errorf("reading an object of %s: %w", m.path, err)
	}
	key := id.Metadata.Namespace + "/" + id.Metadata.Name
	delete(into, key)
	summary, isNeeded := m.summarize(object)
	if isNeeded && change != watch.Deleted && len(into) < maxKept {
		into[key] = summary
	}
	return object, id.Metadata.ResourceVersion, nil
}

package history

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/internal/base/blocking"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

const (
	// annotatedTime is how far back Annotate goes.
	annotatedTime = 3 * time.Hour
	// maxRecovered is how many groups Annotate lists that have recovered.
	maxRecovered = 20
)

// Annotate adds to s since when it has its status, the last three hours of each group, and what has
// recovered. It copies what it changes, because s shares it with others.
func (h *History) Annotate(s *diagnosis.Status) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if e := h.newest[eventKey{kind: cluster}]; e != nil {
		s.Since = e.From
	}
	from := s.Time.Add(-annotatedTime)
	s.Causes = slices.Clone(s.Causes)
	for i := range s.Causes {
		h.annotateGroup(&s.Causes[i].Group, from)
	}
	s.Unexplained = h.annotateGroups(s.Unexplained, from)
	s.Recovered = h.recoveredGroups(from)
}

// annotateGroups returns a copy of the groups with their history.
func (h *History) annotateGroups(groups []diagnosis.Group, from time.Time) []diagnosis.Group {
	groups = slices.Clone(groups)
	for i := range groups {
		h.annotateGroup(&groups[i], from)
	}
	return groups
}

func (h *History) annotateGroup(g *diagnosis.Group, from time.Time) {
	if e := h.newest[groupKey(g)]; e != nil {
		g.History = e.spansAfter(from)
	}
	g.Effects = h.annotateGroups(g.Effects, from)
}

// recoveredGroups returns the groups that have ended after from, the latest first.
func (h *History) recoveredGroups(from time.Time) (recovered []diagnosis.Group) {
	wasBad := func(span diagnosis.Span) bool { return span.Status != health.Unknown }
	for _, e := range h.newest {
		// What has only been unknown may never have been wrong.
		if !e.To.After(from) || !slices.ContainsFunc(e.past, wasBad) {
			continue
		}
		recovered = append(recovered, diagnosis.Group{
			ID:      e.ID,
			Check:   e.Check,
			Subject: e.Subject,
			Text:    e.Text,
			Nodes:   e.Nodes,
			Since:   e.To,
			History: e.spansAfter(from),
			Effects: []diagnosis.Group{},
		})
	}
	slices.SortFunc(recovered, func(a, b diagnosis.Group) int { return b.Since.Compare(a.Since) })
	return recovered[:min(maxRecovered, len(recovered))]
}

// RestoreBegan sets when problems began. Their agents do not know it if they have restarted since. Another fault of the
// same subject has a beginning of its own.
func (h *History) RestoreBegan(problems []diagnosis.Problem) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for i := range problems {
		p := &problems[i]
		if e := h.newest[resultKey(p)]; e != nil && e.isOngoing() && e.isOfFault(string(p.Fault), string(p.Form)) {
			p.Began = e.Start()
		}
	}
}

// restore reads what Annotate and Recall need of the events that an earlier process has stored. If the
// file cannot be read, there are none; the first write logs why.
func (h *History) restore() {
	now := time.Now()
	events, err := blocking.Try(func() ([]Event, error) {
		return readEvents(context.Background(), h.cfg.File, `ended IS NULL OR ended >= ? AND event ->> 'kind' = 'group'`, now.Add(-annotatedTime).UnixMicro())
	}, nil)
	if isDamage(err) {
		h.readDamage.Store(true)
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, event := range events {
		e := &entry{Event: event, reporters: event.Nodes, lastSeen: cmp.Or(event.To, now)}
		if earlier := h.newest[e.key()]; earlier != nil {
			e.past = earlier.past
		}
		if !e.isOngoing() {
			e.past = append(e.past, e.span())
		}
		h.newest[e.key()] = e
	}
}

package history

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

const (
	// settleTime is how long a problem has to be less severe, another fault, unknown or missing before that is
	// recorded: an agent that has just started has no results yet.
	settleTime = 10 * time.Second
	// minUnknownAge is how long something has to be unknown before that is recorded: a check, an
	// agent or a node that has just started knows nothing yet.
	minUnknownAge = 2 * time.Minute
	// minCauseAge is how old a cause has to be before it is recorded: until then a deeper one may
	// be found.
	minCauseAge = 30 * time.Second
	// maxPastSpans limits the past of one group.
	maxPastSpans = 100
	// maxEntries is how many events are in memory before groups that have ended are removed early.
	maxEntries = 10_000
)

// observation is an event as the cluster has it now. Its span has only the status.
type observation struct {
	Event
	followed string // the ID of a cause that it has followed from lately; may be empty
}

// record takes in the status of the cluster.
func (h *History) record(s diagnosis.Status) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.now = s.Time.Truncate(time.Microsecond)
	h.update(observation{Event: Event{Kind: cluster, Span: diagnosis.Span{Status: s.Status}}})
	h.recordGroups(&s)
	h.recordCauses(s.Causes)
	h.recordSilentNodes(&s)
	h.recordResults(s.Problems)
	h.noteSilence(s.Nodes, s.Time.Truncate(time.Microsecond))
	h.endMissing(s.Nodes)
}

func (h *History) recordGroups(s *diagnosis.Status) {
	groups := map[string]*diagnosis.Group{} // the worst of each ID
	for _, g := range s.Groups() {
		if other := groups[g.ID]; other == nil || g.Status.WorseThan(other.Status) {
			groups[g.ID] = g
		}
	}
	for _, g := range groups {
		isCause := slices.ContainsFunc(s.Causes, func(c diagnosis.Cause) bool { return c.ID == g.ID })
		if cause := h.newest[causeKey(g)]; cause != nil && cause.isOngoing() && !isCause {
			cause.lastSeen = h.now // it is an effect now, but it has not ended
		}
		h.update(observation{Event: eventOf(Group, g, g.Status), followed: g.Followed})
	}
}

func (h *History) recordCauses(causes []diagnosis.Cause) {
	for i := range causes {
		c := &causes[i]
		event := eventOf(Cause, &c.Group, c.Severity)
		event.Summary = c.Text
		event.Text = strings.TrimSuffix(c.Text+"; "+c.Details, "; ")
		h.update(observation{Event: event})
	}
}

func eventOf(kind string, g *diagnosis.Group, status health.Status) Event {
	return Event{
		Span:    diagnosis.Span{Status: status},
		Since:   g.Since,
		Kind:    kind,
		ID:      g.ID,
		Nodes:   g.Nodes,
		Check:   g.Check,
		Subject: g.Subject,
		Form:    string(g.Form()),
		Text:    g.Text,
		Log:     g.Log,
		Hints:   g.Hints,

		OtherLogs:  g.OtherLogs,
		MoreLogsOn: g.MoreLogsOn,
	}
}

func (h *History) recordSilentNodes(s *diagnosis.Status) {
	for i := range s.Nodes {
		n := &s.Nodes[i]
		if n.Up || n.AgeSeconds == nil { // nil: no data has arrived since this agent started
			continue
		}
		age := time.Duration(*n.AgeSeconds * float64(time.Second))
		h.update(observation{Event: Event{
			Span:  diagnosis.Span{Status: health.Unknown},
			Since: s.Time.Add(-age),
			Kind:  Silent,
			Nodes: []string{n.Node},
			Check: Silent,
			Text:  "no data arrives",
		}})
	}
}

func (h *History) recordResults(problems []diagnosis.Problem) {
	for i := range problems {
		p := &problems[i]
		h.update(observation{
			Event: Event{
				Span:    diagnosis.Span{Status: p.Status},
				Since:   p.Start(),
				Kind:    Result,
				Nodes:   []string{p.Node},
				Check:   p.Check,
				Subject: p.Subject,
				Fault:   string(p.Fault),
				Form:    string(p.Form),
				Text:    p.Reason,
				Summary: p.Summary,
				Log:     p.LastError(),
			},
			followed: p.Followed,
		})
	}
}

// update continues the ongoing event that is observed, or ends it and begins a new one if it has
// another status or is another fault.
func (h *History) update(o observation) {
	e := h.newest[o.key()]
	if e == nil || !e.isOngoing() {
		if !h.isTooNew(o) {
			h.begin(e, o.Event)
		}
		return
	}
	if o.Status == e.Status && e.isOfFault(o.Fault, o.lastingForm()) {
		h.extend(e, o.Event)
		return
	}
	isWorse := o.Status != health.Unknown && o.Status.WorseThan(e.Status)
	if !isWorse && h.now.Sub(e.lastSeen) < settleTime {
		return
	}
	h.end(e)
	h.begin(e, o.Event)
}

// isTooNew reports whether an observation may turn out to be nothing, or something else.
func (h *History) isTooNew(o observation) bool {
	age := h.now.Sub(o.Since)
	isUnknown := o.Status == health.Unknown && o.Kind != Silent
	isExpected := o.followed != "" || age < minUnknownAge
	if isUnknown && isExpected {
		return true
	}
	return o.Kind == Cause && age < minCauseAge
}

// begin starts a new event. e is the last event with the same key, or nil.
func (h *History) begin(e *entry, event Event) {
	if e == nil {
		e = &entry{}
		h.newest[event.key()] = e
	}
	h.now = h.now.Add(time.Microsecond) // the file identifies events by when they began
	event.From = h.now
	e.Event = event
	e.reporters = event.Nodes
	e.lastSeen = h.now
	h.queue = append(h.queue, event)
}

// extend notes that an event goes on. It is written again if it has reached other nodes, or if its problem
// is older than known before. It never loses a node, and its beginning never moves forward.
func (h *History) extend(e *entry, now Event) {
	e.lastSeen = h.now
	isOlder := e.Since.Sub(now.Since) > time.Second
	if isOlder {
		e.Since = now.Since
	}
	if isOlder || len(now.Nodes) > e.NodeCount() {
		e.Form = now.Form
		e.Text = now.Text
		e.Summary = now.Summary
	}
	getsLog := e.takeErrors(&now)
	getsHints := now.Hints.Count() > e.Hints.Count()
	if getsHints {
		e.Hints = now.Hints
	}
	known := len(e.Nodes)
	if !slices.Equal(now.Nodes, e.reporters) {
		e.reporters = now.Nodes
		e.Nodes = sortedSet(slices.Concat(e.Nodes, now.Nodes))
	}
	if isOlder || getsLog || getsHints || len(e.Nodes) > known {
		h.queue = append(h.queue, e.Event)
	}
}

func (h *History) end(e *entry) {
	e.To = cmp.Or(e.LastKnown, e.lastSeen)
	e.LastKnown = time.Time{}
	h.queue = append(h.queue, e.Event)
	if e.Kind == Group {
		e.past = append(e.past, e.span())
		e.past = e.past[max(0, len(e.past)-maxPastSpans):]
	}
}

// noteSilence sets LastKnown of the events of nodes that are silent, and removes it when one of them has
// reported the same again. now is the time of the status.
func (h *History) noteSilence(nodes []diagnosis.Node, now time.Time) {
	lastReports := map[string]time.Time{} // of silent nodes
	for i := range nodes {
		n := &nodes[i]
		if !n.Up && n.AgeSeconds != nil {
			lastReports[n.Node] = now.Add(-time.Duration(*n.AgeSeconds * float64(time.Second)))
		}
	}
	for _, e := range h.newest {
		if !e.isOngoing() || e.Check == Silent || len(e.Nodes) == 0 {
			continue
		}
		lastKnown := lastReport(e.reporters, lastReports)
		isSilent := !lastKnown.IsZero()
		wasSilent := !e.LastKnown.IsZero()
		fellSilent := isSilent && !wasSilent
		isReportedAgain := wasSilent && !isSilent && !e.lastSeen.Before(now)
		if fellSilent || isReportedAgain {
			e.LastKnown = lastKnown
			h.queue = append(h.queue, e.Event)
		}
	}
}

// lastReport returns when the last of the nodes reported, or the zero time if one of them is not silent.
func lastReport(nodes []string, lastReports map[string]time.Time) (last time.Time) {
	for _, node := range nodes {
		report, isSilent := lastReports[node]
		if !isSilent {
			return time.Time{}
		}
		if report.After(last) {
			last = report
		}
	}
	return last
}

// endMissing ends the events that the cluster no longer has. If all nodes that would report an event
// are silent, it may go on, and ends only after annotatedTime.
func (h *History) endMissing(nodes []diagnosis.Node) {
	mayReport := func(name string) bool {
		i, isKnown := slices.BinarySearchFunc(nodes, name, func(n diagnosis.Node, name string) int { return cmp.Compare(n.Node, name) })
		return !isKnown || nodes[i].Up
	}
	for key, e := range h.newest {
		missingFor := h.now.Sub(e.lastSeen)
		if e.isOngoing() && missingFor >= settleTime {
			if missingFor > annotatedTime || e.Check == Silent || slices.ContainsFunc(e.reporters, mayReport) {
				h.end(e)
			}
		}
		isAnnotated := e.Kind == Group && missingFor <= annotatedTime && len(h.newest) <= maxEntries
		if !e.isOngoing() && !isAnnotated {
			delete(h.newest, key)
		}
	}
}

package history

import (
	"cmp"
	"slices"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// forever is the end of what goes on, in calculations.
var forever = time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC)

// absorb makes a fetched event replace a stored one. It keeps what only that one knows.
func (e *Event) absorb(stored *Event) {
	stays := periodsOfStays(stored.Stays)
	if !e.isOngoing() && stored.isOngoing() {
		stays = clip(stays, Range{To: latest(e.To, stored.LastKnown)})
	}
	isSeenLonger := !stored.isOngoing() && e.isOngoing() && !stored.To.Before(e.End())
	hasRecoveredEarlier := len(stays) == 0 && !stored.isOngoing() && !stored.Vanished && e.End().After(stored.To)
	if isSeenLonger || hasRecoveredEarlier {
		e.endAt(stored.To)
		e.Vanished = stored.Vanished
	}
	e.takeBeginning(stored)
	e.addStays(stays)
	e.addFindings(stored)
}

// takeBeginning takes the time before its own from another event, if that has begun clearly earlier.
func (e *Event) takeBeginning(other *Event) {
	if e.Start().Sub(other.Start()) > slack {
		e.takeSpans(other, Range{To: e.Start()})
		e.beginWith(other)
	}
}

// continueFrom adds a fetched event, whose status counts for the time r.
func (e *Event) continueFrom(fetched *Event, r Range) {
	e.takeSpans(fetched, r)
	e.addStays(clip(periodsOfStays(fetched.Stays), Range{To: cmp.Or(fetched.End(), forever)}))
	e.beginWith(fetched)
	e.addFindings(fetched)
}

func (e *Event) beginWith(other *Event) {
	e.Since = earlier(e.Start(), other.Start())
	e.From = earlier(e.From, other.From)
}

// beginAt removes the time before t.
func (e *Event) beginAt(t time.Time) {
	e.From = t.Truncate(time.Microsecond)
	e.Since = time.Time{}
	e.limitTo(Range{From: t, To: forever})
}

// endAt sets the end, also of all that goes on in the event.
func (e *Event) endAt(t time.Time) {
	e.To = t
	e.LastKnown = time.Time{}
	e.limitTo(Range{To: t})
	if len(e.Spans) > 0 {
		e.Spans[len(e.Spans)-1].To = t
	}
}

func (e *Event) limitTo(r Range) {
	e.Stays = toStays(clip(periodsOfStays(e.Stays), r))
	e.Spans = toSpans(clip(periodsOfSpans(e.Spans), r))
}

// addFindings takes the nodes, and the status and evidence if they say more.
func (e *Event) addFindings(other *Event) {
	if e.Kind == Group && other.Kind == Cause && e.Incident != "" {
		e.Kind = Cause
		e.ReplacedBy = other.ReplacedBy
	}
	if other.Status.WorseThan(e.Status) {
		e.Status = other.Status
		e.takeWords(other)
	}
	e.Nodes = sortedSet(append(slices.Clone(e.Nodes), other.Nodes...))
	e.AllNodes = max(e.AllNodes, other.AllNodes)
	e.takeErrors(other)
	if other.Hints.Count() > e.Hints.Count() {
		e.Hints = other.Hints
	}
}

// restrictTo removes the nodes of which the other node knows less than this one, and the time that only they had.
func (e *Event) restrictTo(s *scope) {
	isOutside := func(node string) bool { return !s.has(node) }
	if !slices.ContainsFunc(e.Nodes, isOutside) {
		return
	}
	e.Nodes = slices.DeleteFunc(slices.Clone(e.Nodes), isOutside)
	e.Stays = slices.DeleteFunc(slices.Clone(e.Stays), func(stay Stay) bool { return isOutside(stay.Node) })
	if len(e.Stays) == 0 {
		return
	}
	extent := extentOf(periodsOfStays(e.Stays))
	if extent.From.After(e.From) {
		e.beginAt(extent.From)
	}
	if extent.To.Before(cmp.Or(e.To, forever)) {
		e.endAt(extent.To)
	}
}

// takeSpans replaces the spans of a time by those of another event. Events of earlier versions have none.
func (e *Event) takeSpans(other *Event, r Range) {
	if len(e.Spans) > 0 && len(other.Spans) > 0 && r.From.Before(r.To) {
		e.Spans = toSpans(replace(periodsOfSpans(e.Spans), periodsOfSpans(other.Spans), r))
	}
}

// period is a stay or a span.
type period struct {
	Range
	node   string
	status health.Status
}

// replace returns base with the periods of top for the time r.
func replace(base, top []period, r Range) []period {
	return joinPeriods(slices.Concat(clip(base, Range{To: r.From}), clip(top, r), clip(base, Range{From: r.To, To: forever})))
}

func clip(periods []period, r Range) (clipped []period) {
	for _, p := range periods {
		if p.From.Before(r.To) && p.To.After(r.From) {
			p.From = latest(p.From, r.From)
			p.To = earlier(p.To, r.To)
			clipped = append(clipped, p)
		}
	}
	return clipped
}

// joinPeriods sorts periods, and joins those of one node and status that follow each other directly.
func joinPeriods(periods []period) (joined []period) {
	slices.SortStableFunc(periods, func(a, b period) int { return a.From.Compare(b.From) })
	lastOf := map[string]int{} // by node
	for _, p := range periods {
		i, isKnown := lastOf[p.node]
		if isKnown && joined[i].status == p.status && p.From.Sub(joined[i].To) <= slack {
			joined[i].To = latest(joined[i].To, p.To)
			continue
		}
		lastOf[p.node] = len(joined)
		joined = append(joined, p)
	}
	return joined
}

func periodsOfStays(stays []Stay) (periods []period) {
	for _, s := range stays {
		periods = append(periods, period{Range: Range{From: s.From, To: cmp.Or(s.To, forever)}, node: s.Node})
	}
	return periods
}

func periodsOfSpans(spans []diagnosis.Span) (periods []period) {
	for _, s := range spans {
		periods = append(periods, period{Range: Range{From: s.From, To: cmp.Or(s.To, forever)}, status: s.Status})
	}
	return periods
}

func toStays(periods []period) (stays []Stay) {
	for _, p := range periods {
		stays = append(stays, Stay{Node: p.node, From: p.From, To: p.end()})
	}
	return stays[:min(len(stays), MaxNodes)]
}

func toSpans(periods []period) (spans []diagnosis.Span) {
	for _, p := range periods {
		spans = append(spans, diagnosis.Span{Status: p.status, From: p.From, To: p.end()})
	}
	return spans
}

// end is zero if the period goes on.
func (p period) end() time.Time {
	if p.To.Equal(forever) {
		return time.Time{}
	}
	return p.To
}

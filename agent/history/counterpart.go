package history

import (
	"slices"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/fault"
)

// counterpartKey is the same for events that two nodes may have recorded of one problem. What is a cause for one of
// them may be an effect for the other.
func (e *Event) counterpartKey() eventKey {
	if e.Kind == Cause || e.Kind == Group {
		return eventKey{kind: Group, name: e.ID}
	}
	return e.key()
}

// isAboutSilence reports whether the event only says that nodes were out of reach.
func (e *Event) isAboutSilence() bool {
	return e.Check == Silent || e.ID == string(fault.Split) || e.Fault == string(fault.Split)
}

// isSameAs reports whether two nodes have recorded the same. The events have the same counterpartKey.
func (e *Event) isSameAs(other *Event) bool {
	hasOneStatus := e.Incident == "" && other.Incident == ""
	isSameState := e.Kind == other.Kind && e.Status == other.Status && e.Fault == other.Fault
	isAlike := isSameState || !hasOneStatus
	return isAlike && e.overlaps(other)
}

// sharesNodeWith is also true if not all nodes are known.
func (e *Event) sharesNodeWith(other *Event) bool {
	isUnknown := e.AllNodes > 0 || other.AllNodes > 0 || len(e.Nodes) == 0 || len(other.Nodes) == 0
	return isUnknown || slices.ContainsFunc(e.Nodes, func(node string) bool { return slices.Contains(other.Nodes, node) })
}

// tellsAllOf reports whether a fetched event has nothing to add.
func (e *Event) tellsAllOf(fetched *Event) bool {
	isNear := func(a, b time.Time) bool { return a.Sub(b).Abs() <= slack }
	isSamePeriod := func(a, b period) bool { return a.node == b.node && isNear(a.From, b.From) && isNear(a.To, b.To) }
	isUpToDate := e.RecordedBy == "" || isNear(e.LastKnown, fetched.LastKnown)
	return isUpToDate && e.Kind == fetched.Kind && slices.Equal(e.Nodes, fetched.Nodes) &&
		isNear(e.From, fetched.From) && isNear(e.Start(), fetched.Start()) && isNear(e.To, fetched.To) &&
		slices.EqualFunc(periodsOfStays(e.Stays), periodsOfStays(fetched.Stays), isSamePeriod) &&
		slices.EqualFunc(periodsOfSpans(e.Spans), periodsOfSpans(fetched.Spans), isSamePeriod)
}

// overlaps takes an own event without an end for going on, and a fetched one for lasting as long as is known.
func (e *Event) overlaps(other *Event) bool {
	return !e.wasOverAt(other.From.Add(-slack)) && !other.wasOverAt(e.From.Add(-slack))
}

func (e *Event) wasOverAt(t time.Time) bool {
	if e.RecordedBy == "" {
		return e.endedBefore(t)
	}
	return e.End().Before(t)
}

// outlasts reports whether this node has seen its event after the cut. It takes a moment to notice that one is over.
func (e *Event) outlasts(cut time.Time) bool {
	return e.End().IsZero() || e.End().After(cut.Add(slack))
}

package history

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
)

// tolerance is how far apart two moments of one problem may be: nodes notice it at different times.
const tolerance = time.Minute

// Problem is the events of one fault, merged. As an Event it covers all their time and nodes, and has the
// status and the text of the worst.
type Problem struct {
	Event
	Times int // how often it began; more than 1 only after FoldRepeats
}

// HasVanished reports whether p has ended although no check has found it OK. It is false if p has only got another name.
func (p *Problem) HasVanished() bool { return p.Vanished && p.ReplacedBy == "" }

// MayHaveLasted reports whether End is only when p was last seen: its nodes are silent, or it has vanished.
func (p *Problem) MayHaveLasted() bool {
	if p.isOngoing() {
		return !p.LastKnown.IsZero()
	}
	return p.HasVanished()
}

// faultKey is the same for events that may be merged. A disk that is full on one node and slow on another has two.
type faultKey struct{ kind, id, check, subject, fault, form string }

func (e *Event) faultKey() faultKey {
	return faultKey{kind: e.Kind, id: e.ID, check: e.Check, subject: e.Subject, fault: e.Fault, form: e.lastingForm()}
}

// lastingForm returns the form if another one begins another problem. A cause or a group may change its form within one
// incident, as when a program that hangs is stopped. Its results record that.
func (e *Event) lastingForm() string {
	if e.Kind == Result {
		return e.Form
	}
	return ""
}

// eventKey identifies what an event is about. It stays the same when the status changes.
type eventKey struct {
	kind    string
	name    string // the ID, or the nodes if there is none
	check   string
	subject string
}

func (e *Event) key() eventKey {
	return eventKey{kind: e.Kind, name: cmp.Or(e.ID, strings.Join(e.Nodes, " ")), check: e.Check, subject: e.Subject}
}

// Merge turns events, the oldest first, into problems in the order in which they began. Each event of an incident is one.
// Single results, and the events of versions up to 0.3.0, are merged, and left out if they only repeat a cause.
func Merge(events []Event) (causes, others []Problem) {
	var ofCauses, ofOthers []Event
	for _, e := range events {
		switch {
		case e.Kind == Cause && e.Incident != "":
			causes = append(causes, Problem{Event: e, Times: 1})
		case e.Kind == Group && e.Incident != "":
			others = append(others, Problem{Event: e, Times: 1})
		case e.Kind == Cause:
			ofCauses = append(ofCauses, e)
		case e.Kind == Result, e.Kind == Group, e.Kind == Silent:
			ofOthers = append(ofOthers, e)
		}
	}
	causes = append(causes, mergeEvents(ofCauses)...)
	merged := slices.DeleteFunc(mergeEvents(ofOthers), func(p Problem) bool {
		return slices.ContainsFunc(causes, func(cause Problem) bool { return p.repeatsCause(&cause) })
	})
	others = append(others, merged...)
	slices.SortStableFunc(causes, ByStart)
	slices.SortStableFunc(others, ByStart)
	return causes, others
}

// ByStart orders problems by when they began.
func ByStart(a, b Problem) int { return a.Start().Compare(b.Start()) }

// mergeEvents merges events of the same fault if one continues the other, or if they began together.
func mergeEvents(events []Event) (all []Problem) {
	var problems []*Problem
	type merged struct {
		Event
		into *Problem
	}
	previous := map[eventKey]merged{}
	byFault := map[faultKey][]*Problem{}
	for _, e := range events {
		before := previous[e.key()]
		if e.Start().Before(before.To) { // that time belongs to the earlier status or fault
			e.Since = e.From
		}
		key := e.faultKey()
		p := before.into
		continues := p != nil && before.faultKey() == key && !before.endedBefore(e.Start().Add(-settleTime))
		if !continues {
			p = findBeganWith(byFault[key], &e)
		}
		if p == nil {
			p = &Problem{Event: e, Times: 1}
			p.Nodes = nil // add must not change those of the caller
			p.Spans = nil
			byFault[key] = append(byFault[key], p)
			problems = append(problems, p)
		}
		p.add(&e, diagnosis.Span{Status: e.Status, From: e.Start(), To: e.End()})
		previous[e.key()] = merged{Event: e, into: p}
	}
	for _, p := range problems {
		p.Nodes = sortedSet(p.Nodes)
		all = append(all, *p)
	}
	return all
}

// findBeganWith returns the problem that began together with e, or nil.
func findBeganWith(problems []*Problem, e *Event) *Problem {
	for _, p := range slices.Backward(problems) {
		if p.beganWith(e) {
			return p
		}
		if e.Start().Sub(p.From) > tolerance { // the rest was recorded even earlier
			break
		}
	}
	return nil
}

// beganWith reports whether e began at about the same time as p, and before p was over.
func (p *Problem) beganWith(e *Event) bool {
	return p.Start().Sub(e.Start()).Abs() <= tolerance && !p.endedBefore(e.Start()) && !e.endedBefore(p.Start())
}

// beganDuring reports whether p began while a cause lasted.
func (p *Problem) beganDuring(cause *Problem) bool {
	return slices.ContainsFunc(cause.Spans, func(span diagnosis.Span) bool {
		wasOver := !span.To.IsZero() && span.To.Before(p.Start())
		return !wasOver && span.From.Sub(p.Start()) <= tolerance
	})
}

// add makes e a part of p. The caller removes duplicates from p.Nodes.
func (p *Problem) add(e *Event, spans ...diagnosis.Span) {
	if e.Start().Before(p.Start()) {
		p.Since = e.Start()
	}
	if e.Status.WorseThan(p.Status) {
		p.Status = e.Status
		p.takeWords(e)
	}
	p.takeErrors(e)
	if p.Hints.Count() == 0 {
		p.Hints = e.Hints
	}
	p.Nodes = append(p.Nodes, e.Nodes...)
	p.AllNodes = max(p.AllNodes, e.AllNodes)
	p.Spans = append(p.Spans, spans...)
	if !p.isOngoing() && !e.endedBefore(p.To) { // the last end counts
		p.Vanished = e.Vanished
		p.ReplacedBy = e.ReplacedBy
	}
	p.To, p.LastKnown = mergeEnds(&p.Event, e)
}

// mergeEnds returns To and LastKnown of two events that are one. It goes on if one of them surely does.
func mergeEnds(a, b *Event) (to, lastKnown time.Time) {
	if a.End().IsZero() || b.End().IsZero() {
		return time.Time{}, time.Time{}
	}
	later := slices.MaxFunc([]time.Time{a.End(), b.End()}, time.Time.Compare)
	if a.isOngoing() || b.isOngoing() {
		return time.Time{}, later
	}
	return later, time.Time{}
}

// repeatsCause reports whether p is the group or the result of which a cause consists.
func (p *Problem) repeatsCause(cause *Problem) bool {
	outlasts := !cause.isOngoing() && !p.endedBefore(cause.To.Add(tolerance))
	if p.Check != cause.Check || outlasts {
		return false
	}
	if p.Kind == Group {
		return p.ID == cause.ID && !p.endedBefore(cause.Start()) && !cause.endedBefore(p.Start())
	}
	isSameFault := p.Fault == "" || p.Fault == diagnosis.FaultOfID(cause.ID)
	isSameSubject := cause.Subject == "" || cause.Subject == p.Subject
	isOtherNode := func(node string) bool { return !slices.Contains(cause.Nodes, node) }
	return isSameFault && isSameSubject && p.beganWith(&cause.Event) && !slices.ContainsFunc(p.Nodes, isOtherNode)
}

// repeatKey is the same for a problem that has come back on the same nodes.
type repeatKey struct {
	fault faultKey
	form  string
	nodes string
}

func (p *Problem) repeatKey() repeatKey {
	return repeatKey{fault: p.faultKey(), form: p.Form, nodes: strings.Join(p.Nodes, " ")}
}

// IsRepeatOf reports whether FoldRepeats makes p a part of another problem.
func (p *Problem) IsRepeatOf(other *Problem) bool {
	return p.ID == other.ID && p.repeatKey() == other.repeatKey()
}

// FoldRepeats makes one problem of those that came back on the same nodes, for a row of a timeline.
func FoldRepeats(problems []Problem) (folded []Problem) {
	positions := map[repeatKey]int{}
	for _, p := range problems {
		key := p.repeatKey()
		if i, isRepeat := positions[key]; isRepeat {
			p.Nodes = nil // the first one has them
			folded[i].add(&p.Event, p.Spans...)
			folded[i].Times++
			continue
		}
		positions[key] = len(folded)
		p.Spans = slices.Clone(p.Spans)
		folded = append(folded, p)
	}
	return folded
}

// sortedSet sorts names in place and removes duplicates.
func sortedSet(names []string) []string {
	slices.Sort(names)
	return slices.Compact(names)
}

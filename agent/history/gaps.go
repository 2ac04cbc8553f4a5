package history

import (
	"cmp"
	"slices"
	"time"
)

const (
	// gapSubject is the subject of an event of the kind Missing for a time without a record.
	gapSubject = "record"
	// minGap is the shortest time without a record that is named. Clocks and ticks are not more exact.
	minGap = time.Second
)

// IsGap reports whether the event is a time of which this node has no record, neither its own nor a fetched one.
func (e *Event) IsGap() bool { return e.Kind == Missing && e.Subject == gapSubject }

func (e *Event) isRun() bool { return e.Kind == Running }

// withGaps adds an event for each time of the query that has no record. It removes the events of the kind Running
// if the query does not select them.
func withGaps(events []Event, q *Query) []Event {
	if q.Changes {
		return events
	}
	end := endOfRecord(events)
	asked := Range{From: q.From, To: cmp.Or(q.To, q.Now, end)}
	if asked.From.IsZero() {
		asked.From = cmp.Or(q.Now, end).Add(-q.Since)
	}
	if present := latest(time.Now(), end); asked.From.Before(present) && asked.To.After(present) {
		asked.To = present // the future is no gap
	}
	if !asked.From.Before(asked.To) { // all of it is after the end
		asked.To = latest(time.Now(), asked.From.Add(time.Minute))
	}
	// A long run outlasts its events. The minute is for a query of exactly 30 days.
	deleted := Range{To: end.Add(-Retention - time.Minute)}
	recorded := without(timesOf(events, (*Event).isRun), deleted)
	gaps := without([]Range{asked}, recorded...)
	for _, gap := range gaps {
		e := missingEvent(gap.From, gap.To, notRecorded)
		e.Subject = gapSubject
		events = append(events, e)
	}
	if !q.Summary {
		events = slices.DeleteFunc(events, func(e Event) bool { return e.isRun() })
	}
	slices.SortStableFunc(events, func(a, b Event) int { return a.From.Compare(b.From) })
	return events
}

// endOfRecord returns the last time that events tell of, or the present if there are none.
func endOfRecord(events []Event) (end time.Time) {
	for i := range events {
		end = latest(end, latest(events[i].From, events[i].To))
	}
	return cmp.Or(end, time.Now())
}

// timesOf returns the times of the selected events, in order and without overlaps.
func timesOf(events []Event, isSelected func(*Event) bool) []Range {
	var all []Range
	for i := range events {
		if e := &events[i]; isSelected(e) {
			all = append(all, Range{From: e.From, To: e.To})
		}
	}
	return joinRanges(all, minGap)
}

func (r Range) overlaps(other Range) bool { return r.From.Before(other.To) && other.From.Before(r.To) }

// joinRanges sorts times, and makes one of those that are less than pause apart.
func joinRanges(times []Range, pause time.Duration) (joined []Range) {
	slices.SortFunc(times, func(a, b Range) int { return a.From.Compare(b.From) })
	for _, r := range times {
		if last := len(joined) - 1; last >= 0 && r.From.Sub(joined[last].To) < pause {
			joined[last].To = latest(joined[last].To, r.To)
		} else {
			joined = append(joined, r)
		}
	}
	return joined
}

// without returns the parts of times that are not among the removed ones, and last at least minGap.
func without(times []Range, removed ...Range) []Range {
	for _, hole := range removed {
		var rest []Range
		for _, r := range times {
			rest = append(rest, within([]Range{{From: r.From, To: hole.From}, {From: hole.To, To: r.To}}, r)...)
		}
		times = rest
	}
	return times
}

// within returns the parts of times that are in limits, and last at least minGap.
func within(times []Range, limits Range) (parts []Range) {
	for _, r := range times {
		r.From = latest(r.From, limits.From)
		if r.To.After(limits.To) {
			r.To = limits.To
		}
		if r.To.Sub(r.From) >= minGap {
			parts = append(parts, r)
		}
	}
	return parts
}

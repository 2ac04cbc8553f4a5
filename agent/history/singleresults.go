package history

import (
	"slices"
	"strings"
)

// TellsRuns reports whether events say when an agent has recorded. The answers of versions up to 0.3.0 do not.
func TellsRuns(events []Event) bool {
	return slices.ContainsFunc(events, func(e Event) bool { return e.isRun() || e.IsGap() })
}

// NeedsResults reports whether the answer to a query for the summary may lack something that single results have.
// Versions up to 0.3.0 have stored groups without details. A group names one check, at most MaxNodes nodes, and not the
// nodes that have only seen the problem of another.
func NeedsResults(q Query, summary []Event) bool {
	isFiltered := q.Node != "" || q.Check != ""
	isOldGroup := func(e Event) bool { return e.Kind == Group && e.Incident == "" }
	return isFiltered || slices.ContainsFunc(summary, isOldGroup)
}

// WithResults adds to a summary the single results that are part of none of its incidents. They replace the groups of
// versions up to 0.3.0.
func WithResults(summary, single []Event) []Event {
	var added []Event
	for _, e := range single {
		isResult := e.Kind == Result || e.Kind == Silent
		isItsProblem := func(p Event) bool { return p.Incident != "" && e.isPartOf(&p) }
		isSameOmission := func(other Event) bool { return other.Text == e.Text && other.From.Equal(e.From) }
		switch {
		case isResult && !slices.ContainsFunc(summary, isItsProblem):
			added = append(added, e)
		case e.LacksEvents() && !slices.ContainsFunc(summary, isSameOmission):
			added = append(added, e)
		}
	}
	isReplaced := func(p Event) bool {
		return p.Kind == Group && p.Incident == "" && slices.ContainsFunc(added, func(e Event) bool { return e.isPartOf(&p) })
	}
	events := slices.DeleteFunc(slices.Concat(summary, added), isReplaced)
	slices.SortStableFunc(events, func(a, b Event) int { return a.From.Compare(b.From) })
	return events
}

// isPartOf reports whether a result has the check and the subject of a cause or group, at the same time.
func (e *Event) isPartOf(p *Event) bool {
	return e.Check == p.Check && strings.HasPrefix(e.Subject, p.Subject) && !e.endedBefore(p.Start()) && !p.endedBefore(e.Start())
}

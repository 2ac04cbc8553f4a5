package page

import (
	"cmp"
	"slices"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/history"
)

// pastEvents are causes, groups of problems and the times at which the agent ran, the oldest first.
type pastEvents []history.Event

// selectAbout returns the events that are about a node and a check. An empty name stands for all.
func (events pastEvents) selectAbout(node, check string) (selected pastEvents) {
	for _, e := range events {
		hasNode := node == "" || slices.Contains(e.Nodes, node)
		hasCheck := check == "" || e.Check == check
		matches := hasNode && hasCheck
		if matches || e.LacksEvents() {
			selected = append(selected, e)
		}
	}
	return selected
}

// selectDuring returns the events that were there at some time in r.
func (events pastEvents) selectDuring(r timeRange) (selected pastEvents) {
	for _, e := range events {
		endsLater := e.To.IsZero() || e.To.After(r.From)
		if e.Start().Before(r.To) && endsLater {
			selected = append(selected, e)
		}
	}
	return selected
}

// omissions returns the sentences about missing changes apart from the others: they do not put the problems in doubt.
func (events pastEvents) omissions() (ofChanges, others []string) {
	for i := range events {
		sentence := history.Omissions(events[i : i+1])
		if events[i].LacksChanges() {
			ofChanges = append(ofChanges, sentence...)
		} else if events[i].LacksEvents() {
			others = append(others, sentence...)
		}
	}
	return ofChanges, others
}

// gaps returns the times for which there is no record. The events do not tell of the parts of r that are before
// the last 30 days, or in the future.
func (events pastEvents) gaps(r timeRange, now time.Time) (gaps []timeRange) {
	oldest := now.Add(-history.Retention)
	if oldest.Sub(r.From) > time.Hour {
		gaps = append(gaps, timeRange{From: r.From, To: oldest})
	}
	for i := range events {
		e := &events[i]
		switch last := len(gaps) - 1; {
		case !e.IsGap():
		case last >= 0 && e.From.Sub(gaps[last].To) < time.Minute: // pages have no seconds
			gaps[last].To = e.To
		default:
			gaps = append(gaps, timeRange{From: e.From, To: e.To})
		}
	}
	if r.From.After(now) {
		gaps = append(gaps, r)
	}
	return gaps
}

// pastCause is a cause with the other problems of its incidents.
type pastCause struct {
	history.Problem
	Problems []history.Problem
}

// rows returns the causes, and the problems of incidents without one. What has come back is one row.
func (events pastEvents) rows() (causes []pastCause, others []history.Problem) {
	var all []history.Problem
	effects := map[time.Time][]history.Problem{} // by the key of the main cause
	for _, incident := range history.Incidents(events) {
		if len(incident.Causes) == 0 {
			others = append(others, incident.Others...)
			continue
		}
		all = append(all, incident.Causes...)
		effects[incident.Main().From] = incident.Others
	}
	for _, folded := range history.FoldRepeats(all) {
		row := pastCause{Problem: folded}
		for _, cause := range all {
			if cause.IsRepeatOf(&folded) {
				row.Problems = append(row.Problems, effects[cause.From]...)
			}
		}
		row.Problems = history.FoldRepeats(row.Problems)
		causes = append(causes, row)
	}
	return causes, history.FoldRepeats(others)
}

// lasted does not count the time between the repeats of a problem.
func lasted(p *history.Problem, now time.Time) (total time.Duration) {
	for _, span := range p.Spans {
		total += cmp.Or(span.To, now).Sub(span.From)
	}
	return total
}

// around is the time of a problem, with some time before and after it.
func around(p *history.Problem, now time.Time) timeRange {
	return timeRange{From: p.Start(), To: cmp.Or(p.End(), now)}.withMargin()
}

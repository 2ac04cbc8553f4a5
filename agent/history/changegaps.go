package history

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/view/change"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

const (
	// changesSubject is the subject of an event of the kind Missing that concerns only changes.
	changesSubject = "changes"
	// maxChangeGaps is how many paths an answer names.
	maxChangeGaps = 10
)

// LacksChanges reports whether the event says that changes of its nodes are not known.
func (e *Event) LacksChanges() bool { return e.Kind == Missing && e.Subject == changesSubject }

// LacksEvents reports whether the event says that other events are missing, such as those of problems, of a time
// that was recorded.
func (e *Event) LacksEvents() bool { return e.Kind == Missing && !e.LacksChanges() && !e.IsGap() }

// changeGaps returns an event for each path that nodes cannot scan at present. These are not stored: when the
// path is scanned again, its changes are recorded with their own times.
func changeGaps(v clusterview.View, q *Query) (events []Event) {
	var gaps []change.Gap // one for each event, without its time
	for i := range v.Nodes {
		n := &v.Nodes[i]
		if q.Node != "" && q.Node != n.Name {
			continue
		}
		for _, gap := range change.GapsOf(n.Snapshot) {
			since := earlier(gap.Since, v.Time.UTC())
			if !q.To.IsZero() && since.After(q.To) {
				continue
			}
			gap.Since = time.Time{}
			if len(gaps) >= maxChangeGaps && !slices.Contains(gaps, gap) {
				gap = change.Gap{Path: "further paths", Why: "see the logs of the agents"}
			}
			if !slices.Contains(gaps, gap) {
				gaps = append(gaps, gap)
				events = append(events, missingEvent(since, v.Time, ""))
			}
			e := &events[slices.Index(gaps, gap)]
			e.From = earlier(e.From, since)
			e.Nodes = slices.Compact(append(e.Nodes, n.Name))
		}
	}
	for i, gap := range gaps {
		events[i].Subject = changesSubject
		events[i].Text = fmt.Sprintf("%s on %s are not known (%s)", gap.What(), text.List(events[i].Nodes, 3), gap.Why)
	}
	return events
}

// earlier ignores a zero time.
func earlier(a, b time.Time) time.Time {
	if a.Before(b) || b.IsZero() {
		return cmp.Or(a, b)
	}
	return b
}

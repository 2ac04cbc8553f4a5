package report

import (
	"slices"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/agent/history"
)

const (
	// maxTimeline is how many entries a timeline has. A longer one keeps its beginning and its end.
	maxTimeline = 100
	// minPause is how long a problem has to be away for an entry. Two statuses may be recorded some seconds apart.
	minPause = 10 * time.Second
)

type timelineEntry struct {
	time     time.Time
	label    string
	markdown string
}

func (w *incidentWriter) writeTimeline() {
	entries := w.changeEntries()
	for i := range w.incident.Causes {
		entries = append(entries, problemEntries("Cause", &w.incident.Causes[i])...)
	}
	for i := range w.incident.Others {
		p := &w.incident.Others[i]
		role := "Problem" // earlier versions have not stored whether it followed from the cause
		if p.Incident != "" && len(w.incident.Causes) > 0 {
			role = "Effect"
		}
		entries = append(entries, problemEntries(role, p)...)
	}
	slices.SortStableFunc(entries, func(a, b timelineEntry) int { return a.time.Compare(b.time) })
	w.heading("Timeline")
	omitted := len(entries) - maxTimeline
	for i, e := range entries {
		isOmitted := i >= maxTimeline/2 && i < maxTimeline/2+omitted
		if !isOmitted {
			w.line("- %s **%s:** %s", w.clock(e.time), e.label, e.markdown)
		} else if i == maxTimeline/2 {
			w.line("- Entries that are left out here: %d", omitted)
		}
	}
}

// problemEntries returns when a problem began, changed its status, paused and ended.
func problemEntries(role string, p *history.Problem) []timelineEntry {
	headline := markdownText(p.Headline())
	where := ""
	if len(p.Nodes) > 0 {
		where = " (" + markdownNodes(p, 3) + ")"
	}
	entries := []timelineEntry{{p.Start(), role + " began", headline + where}}
	add := func(t time.Time, what string) {
		entries = append(entries, timelineEntry{t, role + " " + what, headline})
	}
	spans := slices.SortedStableFunc(slices.Values(p.Spans), func(a, b diagnosis.Span) int { return a.From.Compare(b.From) })
	for i := 1; i < len(spans); i++ {
		before := spans[i-1]
		span := spans[i]
		switch {
		case !before.To.IsZero() && span.From.Sub(before.To) > minPause:
			add(before.To, "was no longer reported")
			add(span.From, "returned")
		case span.Status != before.Status:
			add(span.From, "became "+span.Status.String())
		}
	}
	switch {
	case !p.LastKnown.IsZero():
		add(p.LastKnown, "was last reported before its nodes fell silent")
	case p.To.IsZero():
	case p.HasVanished():
		add(p.To, "vanished without a check finding it OK")
	case p.Vanished:
		entries = append(entries, timelineEntry{p.To, role + " got another name", headline + " continued as " + markdownCode(p.ReplacedBy)})
	default:
		add(p.To, "ended")
	}
	return entries
}

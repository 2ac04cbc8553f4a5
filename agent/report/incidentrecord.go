package report

import (
	"cmp"
	"slices"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/history"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
)

// record is what has been read from a Source.
type record struct {
	node      string
	until     time.Time // when the record ends
	events    []history.Event
	incidents []history.Incident
}

func newRecord(source Source, events []history.Event) *record {
	r := &record{node: source.Node, until: source.Now, events: events, incidents: history.Incidents(events)}
	if source.Now.IsZero() {
		for i := range events {
			r.until = slices.MaxFunc([]time.Time{r.until, events[i].From, events[i].To}, time.Time.Compare)
		}
	}
	return r
}

// timeOf returns the time during which an incident is known to have lasted.
func (r *record) timeOf(incident *history.Incident) history.Range {
	to, lastKnown := incident.Ends()
	return history.Range{From: incident.Start(), To: cmp.Or(to, lastKnown, r.until)}
}

// timeToRead returns the time that has the events of an incident. If none was found, that is the time around the choice.
func (r *record) timeToRead(incident *history.Incident, choice Choice) (wanted history.Range, isKnown bool) {
	const margin = time.Hour
	wanted = history.Range{From: choice.At, To: choice.At}
	if incident != nil {
		wanted = r.timeOf(incident)
	}
	return history.Range{From: wanted.From.Add(-margin), To: wanted.To.Add(margin)}, !wanted.From.IsZero()
}

// missing returns the events that say what the record lacks of a time.
func (r *record) missing(during history.Range) (missing []history.Event) {
	for _, e := range r.events {
		if e.Kind == history.Missing && e.From.Before(during.To) && e.To.After(during.From) {
			missing = append(missing, e)
		}
	}
	return missing
}

func (r *record) lacksEvents(during history.Range) bool {
	return slices.ContainsFunc(r.missing(during), func(e history.Event) bool { return e.LacksEvents() })
}

// lacksRecord is also true if no agent has recorded a part of the time.
func (r *record) lacksRecord(during history.Range) bool {
	return slices.ContainsFunc(r.missing(during), func(e history.Event) bool { return !e.LacksChanges() })
}

// holes returns a sentence for each part of a time that is not recorded, or not completely.
func (r *record) holes(during history.Range) []string {
	const most = 10
	sentences := history.Omissions(r.missing(during))
	if len(sentences) > most {
		return append(sentences[:most], "The record has "+text.Plural(len(sentences)-most, "further gap")+".")
	}
	return sentences
}

package history

import (
	"fmt"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// Why events are missing, and what to do about it.
const (
	tooManyEvents = "more events match than fit into one answer: ask for this time only, a part of it, or one node"
	notStored     = "the disk of this node is full, fails or is slow, so events are not stored yet: ask another node"
	queueOverflow = "events were dropped because this node could not store them in time: ask another node"
	fileTooLarge  = "the oldest events were deleted to stay below --history.max-size"
	notRecorded   = "no agent is known to have recorded this time"
	fileDamaged   = "the file of this node was damaged, so events may be lost: ask another node"
)

// maxWriteTime is how long events may wait for the disk before answers say that they are missing.
const maxWriteTime = 3 * time.Second

// missingEvent says that the history of a time is not complete. It needs an end, because earlier versions would
// take a stored event without one for a problem.
func missingEvent(from, to time.Time, why string) Event {
	span := diagnosis.Span{Status: health.Unknown, From: from.UTC(), To: to.UTC()}
	return Event{Span: span, Kind: Missing, Nodes: []string{}, Text: why}
}

// Omissions returns a sentence for each time of which events are missing. ParseTime reads its times.
func Omissions(events []Event) (sentences []string) {
	for i := range events {
		e := &events[i]
		if e.Kind != Missing {
			continue
		}
		from := FormatTime(e.From)
		to := FormatTime(EndOfMinute(e.To))
		if e.IsGap() { // a whole minute could include recorded events
			from = e.From.UTC().Format(time.DateTime)
			to = e.To.UTC().Format(time.DateTime)
		}
		sentences = append(sentences, fmt.Sprintf("Incomplete from %s to %s UTC: %s.", from, to, text.Clip(e.Text, 200)))
	}
	return sentences
}

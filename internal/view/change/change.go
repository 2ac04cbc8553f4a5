package change

import (
	"strings"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

const (
	// minClockError is the least difference that is not just the delay of a frame.
	minClockError = 2 * time.Second
	maxText       = 240 // bytes
)

// Change is one change on one node.
type Change struct {
	Key
	Time    time.Time `json:"time"`              // when it was made
	Noticed bool      `json:"noticed,omitempty"` // whether the time is only when the agent noticed it
	What    string    `json:"what"`              // how the thing has changed
	Before  string    `json:"before,omitempty"`  // the earlier value, if it has a harmless one
}

// String is "kubelet (v1.34.2 to v1.35.0)".
func (c Change) String() string { return c.Title() + " (" + c.What + ")" }

func (c Change) bounded() Change {
	c.Name = text.Clip(c.Name, maxText)
	c.What = text.Clip(c.What, maxText)
	c.Before = text.Clip(c.Before, maxText)
	return c
}

// ClockReference returns the facts that a node adds to its changes. It uses the oldest problem, so that they
// rarely have to be sent again.
func ClockReference(results []health.Result) (facts health.Facts) {
	now := time.Now()
	oldest := now
	for i := range results {
		if r := &results[i]; r.Status != health.OK && !r.Since.IsZero() && r.Since.Before(oldest) {
			oldest = r.Since
			since := r.Since.Add(ClockStep(r.Since, now)) // by the clock as it is set now
			facts = health.Facts{{Name: health.ClockReference, Subject: r.Check + " " + r.Subject, Value: health.TimeValue(since)}}
		}
	}
	return facts
}

// ClockStep returns by how much the clock of this host was set forward between two results of time.Now.
func ClockStep(earlier, later time.Time) time.Duration {
	byWallClock := later.Round(0).Sub(earlier.Round(0))
	return (byWallClock - later.Sub(earlier)).Round(time.Second)
}

// ClockOffset returns what has to be added to the times in the facts of a node.
func ClockOffset(s *health.Snapshot) time.Duration {
	for _, reference := range s.FactsOf(health.ClockReference) {
		check, subject, _ := strings.Cut(reference.Subject, " ")
		for i := range s.Results {
			r := &s.Results[i]
			if r.Check != check || r.Subject != subject {
				continue
			}
			if correction := r.Since.Sub(reference.Time()); correction.Abs() >= minClockError {
				return correction
			}
		}
	}
	return 0
}

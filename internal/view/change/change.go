package change

import (
	"cmp"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"strconv"
	"strings"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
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

// Fact returns the change as other nodes get it.
func (c Change) Fact() health.Fact {
	value, _ := json.Marshal(c.bounded()) // fails only after the year 9999
	id := fmt.Sprintf("%d %08x", c.Time.UnixMilli(), crc32.ChecksumIEEE(value))
	return health.Fact{Name: health.Change, Subject: id, Value: string(value)}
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

// Shared is a change as it has arrived. Most are never decoded.
type Shared struct {
	ID      string    // unique on its node
	Time    time.Time // by the clock of this host
	encoded string
}

// Of returns the recent changes of a node, the oldest first, even if it is down.
func Of(n *clusterview.Node) (changes []Shared) {
	snapshot := cmp.Or(n.Snapshot, n.Last)
	correction := ClockOffset(snapshot)
	for _, f := range snapshot.FactsOf(health.Change) {
		written, _, _ := strings.Cut(f.Subject, " ")
		// 45 bits end in the year 2527. JSON cannot express all later times.
		if milliseconds, err := strconv.ParseInt(written, 10, 45); err == nil {
			changes = append(changes, Shared{f.Subject, time.UnixMilli(milliseconds).Add(correction).UTC(), f.Value})
		}
	}
	return changes
}

// Decode returns the change, with short and printable texts.
func (s Shared) Decode() (c Change, isValid bool) {
	err := json.Unmarshal([]byte(s.encoded), &c)
	c.Time = s.Time
	return c.bounded(), err == nil
}

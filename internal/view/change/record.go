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

// Unlisted is the kind of a change that stands for many others, which its name counts.
const Unlisted Kind = "unlisted"

// Failover is the kind of a move of virtual addresses. It is only in the history: no node shares it, so it is never a hint.
const Failover Kind = "failover"

// Record is a change as its node keeps and shares it.
type Record struct {
	Change
	// Upgrade is the old and the new version, such as "v1.34.2 to v1.35.0", if the change is one of a version.
	Upgrade string `json:"upgrade,omitempty"`
	// Repeats is how many changes of the thing the record stands for, from First on. The Change is the last of them.
	Repeats int       `json:"repeats,omitempty"`
	First   time.Time `json:"first,omitzero"`
	// Moved is what has been added to the times, because the clock of the node was set.
	Moved time.Duration `json:"moved,omitempty"`
}

// Move follows a clock that has been set. The record keeps its ID.
func (r *Record) Move(step time.Duration) {
	r.Moved += step
	r.Time = r.Time.Add(step)
	if !r.First.IsZero() {
		r.First = r.First.Add(step)
	}
}

// Fact returns the record as other nodes get it. Its subject is the time in milliseconds and a checksum. If either has
// changed since the record was made, the ID follows.
func (r Record) Fact() health.Fact {
	original := r
	original.Move(-r.Moved)
	original.Change = original.bounded()
	original.Upgrade = text.Clip(r.Upgrade, maxText)
	value, _ := json.Marshal(original) // fails only after the year 9999
	name := func(t time.Time, content []byte) string {
		return fmt.Sprintf("%d %08x", t.UnixMilli(), crc32.ChecksumIEEE(content))
	}
	subject := name(r.Time, value)
	if r.Repeats > 0 {
		subject += " " + name(original.First, []byte(Subject(r.Kind, r.Name)))
	} else if r.Moved != 0 {
		subject += " " + name(original.Time, value)
	}
	return health.Fact{Name: health.Change, Subject: subject, Value: string(value)}
}

// Fact returns a change that has not been repeated as other nodes get it.
func (c Change) Fact() health.Fact { return Record{Change: c}.Fact() }

// Shared is a record as it has arrived. Most are never decoded.
type Shared struct {
	ID      string    // unique on its node
	Time    time.Time // by the clock of this host
	encoded string
}

// Of returns the recent changes of a node, the oldest first, even if it is down.
func Of(n *clusterview.Node) (changes []Shared) {
	snapshot := cmp.Or(n.Snapshot, n.Last)
	offset := ClockOffset(snapshot)
	for _, f := range snapshot.FactsOf(health.Change) {
		written, rest, _ := strings.Cut(f.Subject, " ")
		_, id, _ := strings.Cut(rest, " ")
		// 45 bits end in the year 2527. JSON cannot express all later times.
		if milliseconds, err := strconv.ParseInt(written, 10, 45); err == nil {
			changes = append(changes, Shared{cmp.Or(id, f.Subject), time.UnixMilli(milliseconds).Add(offset).UTC(), f.Value})
		}
	}
	return changes
}

// IsSame reports whether two are the same record, with the same number of repeats.
func (s Shared) IsSame(other Shared) bool { return s.ID == other.ID && s.encoded == other.encoded }

// Decode returns the change, with short and printable texts.
func (s Shared) Decode() (c Change, isValid bool) {
	r, isValid := s.Record()
	return r.Change, isValid
}

// Record is like Decode for the whole record. First is always set, and does not move when a repeat is added.
func (s Shared) Record() (r Record, isValid bool) {
	err := json.Unmarshal([]byte(s.encoded), &r)
	var lasted time.Duration
	if r.Repeats > 1 {
		lasted = max(0, r.Time.Truncate(time.Millisecond).Sub(r.First.Truncate(time.Millisecond)))
	}
	r.Time = s.Time
	r.First = s.Time.Add(-lasted)
	r.Change = r.bounded()
	r.Upgrade = text.Clip(r.Upgrade, maxText)
	return r, err == nil
}

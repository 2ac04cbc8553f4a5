package silence

import (
	"encoding/json"
	"strings"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
)

// record is an entry at one moment, as facts and the file have it.
type record struct {
	terms
	MillisecondsLeft int64 `json:"left_ms"`
	IsEnded          bool  `json:"ended,omitempty"`
}

func (e *entry) record(now time.Time) record {
	return record{terms: e.terms, MillisecondsLeft: e.expires.Sub(now).Milliseconds(), IsEnded: e.isEnded}
}

// factValue returns JSON that fits into a fact, because no character of the terms takes more than twice its size.
func (r record) factValue() string {
	var value strings.Builder
	encoder := json.NewEncoder(&value)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(r) // strings and numbers always have a form in JSON
	return strings.TrimSpace(value.String())
}

// isValid reports whether a request could have made the record.
func (r record) isValid() bool {
	isInRange := r.MillisecondsLeft > 0 && r.MillisecondsLeft <= maxDuration.Milliseconds()
	hasScope := r.What != "" && r.terms != terms{What: diagnosis.AllProblems, Reason: r.Reason}
	isComplete := hasScope || r.IsEnded
	isPrintable := r.terms == terms{What: text.Clip(r.What, maxName), Node: text.Clip(r.Node, maxName), Reason: text.Clip(r.Reason, maxReason)}
	return isInRange && isComplete && isPrintable
}

// merge takes in a record that was made at some time, or before it. It needs b.mu.
func (b *Book) merge(id string, r record, madeAt, now time.Time) {
	expires := madeAt.Add(time.Duration(r.MillisecondsLeft) * time.Millisecond)
	e := b.entries[id]
	if e == nil {
		if !expires.After(now) || len(id) != idLength || !b.hasRoomFor(r, now) {
			return
		}
		e = &entry{terms: r.terms, expires: expires}
		b.entries[id] = e
		b.isUnsaved = true
	}
	// A fact may be older than the frame that has it, so the earliest end is the most exact one.
	if e.expires.Sub(expires) > time.Second {
		e.expires = expires
		b.isUnsaved = true
	}
	if r.IsEnded && !e.isEnded {
		e.end()
		b.isUnsaved = true
		b.renewFacts()
	}
}

// hasRoomFor allows twice the limits, because both sides of a partition may have reached them.
func (b *Book) hasRoomFor(r record, now time.Time) bool {
	if len(b.entries) >= 2*maxEntries {
		return false
	}
	return r.IsEnded || b.countActive(now) < 2*maxActive
}

package silence

import (
	"context"
	"encoding/json"
	"math/bits"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/base/beat"
	"github.com/grapevine-mesh/grapevine/internal/base/wake"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

const (
	// factLifetime is how often the time that is left is written anew. A node that joins may take a silence for
	// that much longer, until it gets the next fact.
	factLifetime = time.Minute
	// expiredMemory is how long an entry stays after it has expired, so that an old fact does not bring it back.
	expiredMemory = 2 * factLifetime
	// updateInterval is how often a node checks that each entry is shared.
	updateInterval = 5 * time.Second
)

// Facts returns the entries that this node shares.
func (b *Book) Facts() health.Facts {
	b.mu.Lock()
	defer b.mu.Unlock()
	now := time.Now()
	if now.Sub(b.factsAt) < factLifetime {
		return b.facts
	}
	b.facts = nil
	b.factsAt = now
	for id, e := range b.entries {
		if e.isShared && e.expires.After(now) {
			b.facts = append(b.facts, health.Fact{Name: health.Silence, Subject: id, Value: e.record(now).factValue()})
		}
	}
	return b.facts
}

// Run learns the silences of other nodes and saves them, until ctx ends.
func (b *Book) Run(ctx context.Context) {
	var seenChanges uint64
	var updatedAt time.Time
	for wake.Wait(ctx, beat.After(time.Second)) {
		changes := b.cfg.FactChanges()
		isDue := !b.isEmpty() && time.Since(updatedAt) >= updateInterval
		if changes == seenChanges && !isDue {
			continue
		}
		seenChanges = changes
		updatedAt = time.Now()
		view := b.cfg.View()
		b.update(&view, time.Now())
		_ = b.save() // it logs a failure, and is tried again
	}
}

func (b *Book) isEmpty() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.entries) == 0
}

// update merges what other nodes share, and decides what this one shares.
func (b *Book) update(view *clusterview.View, now time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	sharers := b.learn(view, now)
	for id, e := range b.entries {
		if now.Sub(e.expires) > expiredMemory {
			delete(b.entries, id)
			b.isUnsaved = true
			continue
		}
		wasShared := e.isShared
		e.decideSharing(sharers[id], view, now)
		e.isShared = e.isShared && e.expires.After(now)
		if e.isShared != wasShared {
			b.renewFacts()
		}
	}
}

// learn merges the facts of the other nodes. It returns for each entry the first node that shares all that this one knows.
func (b *Book) learn(view *clusterview.View, now time.Time) (sharers map[string]string) {
	sharers = map[string]string{}
	sharersOfEnd := map[string]string{}
	for i := range view.Nodes {
		n := &view.Nodes[i]
		if !n.Up || n.Name == view.Self {
			continue
		}
		for _, fact := range n.Snapshot.FactsOf(health.Silence) {
			var r record
			if json.Unmarshal([]byte(fact.Value), &r) != nil || !r.isValid() {
				continue
			}
			b.merge(fact.Subject, r, now.Add(-n.Age), now)
			first := sharers
			if r.IsEnded {
				first = sharersOfEnd
			}
			if first[fact.Subject] == "" {
				first[fact.Subject] = n.Name
			}
		}
	}
	for id, e := range b.entries {
		if e.isEnded {
			sharers[id] = sharersOfEnd[id]
		}
	}
	return sharers
}

// decideSharing lets one node share the entry. sharer is the first other node that does, or empty.
func (e *entry) decideSharing(sharer string, view *clusterview.View, now time.Time) {
	if sharer != "" {
		e.isShared = e.isShared && view.Self < sharer
		e.unsharedAt = time.Time{}
		return
	}
	if e.unsharedAt.IsZero() {
		e.unsharedAt = now
	}
	e.isShared = e.isShared || now.Sub(e.unsharedAt) >= takeoverDelay(view)
}

// takeoverDelay is how long this node waits for those with earlier names, which may run a version without silences.
// Their number doubles with each step, so that in a large cluster neither all nodes publish at once nor the last waits long.
func takeoverDelay(view *clusterview.View) time.Duration {
	var earlier uint
	for i := range view.Nodes {
		if n := &view.Nodes[i]; n.Up && n.Name < view.Self {
			earlier++
		}
	}
	return time.Duration(bits.Len(earlier)) * updateInterval
}

package history

import (
	"cmp"
	"database/sql"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/change"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

// sharedChanges is what a node has shared at one time.
type sharedChanges struct {
	changes []change.Shared
	count   int       // of all that it has ever shared; 0 from version 0.3.0
	since   time.Time // when it was last known to have no others
}

// recordChanges queues the changes that are new to this process. The file recognizes those that it has already.
func (h *History) recordChanges(v clusterview.View) {
	recorded := map[string]sharedChanges{}
	for i := range v.Nodes {
		n := &v.Nodes[i]
		before, isKnown := h.recordedChanges[n.Name]
		if snapshot := cmp.Or(n.Snapshot, n.Last); snapshot == nil || snapshot.Facts == nil { // they have not arrived
			if isKnown {
				recorded[n.Name] = before
			}
			continue
		}
		now := sharedChanges{change.Of(n), n.LastFacts(health.ChangeCount).About("").Int(), v.Time.Add(-max(0, n.Age))}
		recorded[n.Name] = now
		missed := now.count - before.count
		for _, shared := range now.changes {
			if slices.ContainsFunc(before.changes, shared.IsSame) {
				continue
			}
			if !slices.ContainsFunc(before.changes, func(old change.Shared) bool { return old.ID == shared.ID }) {
				missed--
			}
			if r, isValid := shared.Record(); isValid {
				h.queue = append(h.queue, changeEvent(n.Name, shared.ID, r, v.Time))
			}
		}
		if isKnown && missed > 0 {
			h.queue = append(h.queue, missedChanges(n.Name, missed, before.since, v.Time))
		}
	}
	h.recordedChanges = recorded
	h.queue = append(h.queue, h.failovers.update(&v)...)
}

// missedChanges says that a node has stopped sharing changes before they have reached this one.
func missedChanges(node string, count int, from, to time.Time) Event {
	e := missingEvent(from, to, fmt.Sprintf("this node has missed %s on %s: ask %[2]s", text.Plural(count, "change"), node))
	e.Subject = changesSubject
	e.Nodes = []string{node}
	e.ID = node + " " + health.TimeValue(from)
	return e
}

// changeEvent has an end, because earlier versions would take an event without one for a problem.
func changeEvent(node, id string, r change.Record, now time.Time) Event {
	id = node + " " + id
	spread := time.Duration(crc32.ChecksumIEEE([]byte(id))%1000) * time.Microsecond // so that few need the same row
	span := diagnosis.Span{From: earlier(r.First, now.UTC()).Add(spread), To: earlier(r.Time, now.UTC()).Add(spread)}
	e := Event{Span: span, Kind: Change, ID: id, Nodes: []string{node}, Subject: r.Name, Text: r.String(), Thing: r.Kind, What: r.What, Upgrade: r.Upgrade}
	if r.Repeats > 1 {
		e.Repeats = r.Repeats
		e.Text += fmt.Sprintf(", the last of %d changes in %s", r.Repeats, text.Duration(r.Time.Sub(r.First)))
	}
	return e
}

// rowOf returns the key of an event in the file. Changes get their times from other nodes, so another event may
// have begun at the same time.
func rowOf(tx *sql.Tx, e *Event) (int64, error) {
	began := e.From.UnixMicro()
	if e.Kind != Change && !e.LacksChanges() {
		return began, nil
	}
	for ; ; began++ {
		var isSame bool
		err := tx.QueryRow(`SELECT event ->> 'id' IS ? FROM event WHERE began = ?`, e.ID, began).Scan(&isSame)
		if isSame || errors.Is(err, sql.ErrNoRows) {
			return began, nil
		}
		if err != nil {
			return 0, err
		}
	}
}

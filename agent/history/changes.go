package history

import (
	"database/sql"
	"errors"
	"hash/crc32"
	"slices"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/internal/view/change"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

// recordChanges queues the changes that are new to this process. The file recognizes those that it has already.
func (h *History) recordChanges(v clusterview.View) {
	recorded := map[string][]change.Shared{}
	for i := range v.Nodes {
		n := &v.Nodes[i]
		changes := change.Of(n)
		if len(changes) == 0 {
			continue
		}
		recorded[n.Name] = changes
		for _, shared := range changes {
			if slices.ContainsFunc(h.recordedChanges[n.Name], func(old change.Shared) bool { return old.ID == shared.ID }) {
				continue
			}
			if c, isValid := shared.Decode(); isValid {
				h.queue = append(h.queue, changeEvent(n.Name, shared.ID, c, v.Time))
			}
		}
	}
	h.recordedChanges = recorded
}

// changeEvent has an end, because earlier versions would take an event without one for a problem.
func changeEvent(node, id string, c change.Change, now time.Time) Event {
	id = node + " " + id
	at := slices.MinFunc([]time.Time{c.Time, now.UTC()}, time.Time.Compare)
	at = at.Add(time.Duration(crc32.ChecksumIEEE([]byte(id))%1000) * time.Microsecond) // so that few need the same row
	return Event{Span: diagnosis.Span{From: at, To: at}, Kind: Change, ID: id, Nodes: []string{node}, Subject: c.Name, Text: c.String()}
}

// rowOf returns the key of an event in the file. Changes get their times from other nodes, so another event may
// have begun at the same time.
func rowOf(tx *sql.Tx, e *Event) (int64, error) {
	began := e.From.UnixMicro()
	if e.Kind != Change {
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

// rolloutPause is how long a rollout may take from one node to the next.
const rolloutPause = 15 * time.Minute

// Changes returns the changes among events, the oldest first. The same one on one node after the other is one event.
func Changes(events []Event) (changes []Event) {
	isSeen := map[string]bool{} // by ID; that of a node with a wrong clock may be stored twice
	latest := map[string]int{}  // by text
	for _, e := range events {
		if e.Kind != Change || len(e.Nodes) != 1 || isSeen[e.ID] {
			continue
		}
		isSeen[e.ID] = true
		i, isKnown := latest[e.Text]
		if isKnown && e.From.Sub(changes[i].To) <= rolloutPause && !slices.Contains(changes[i].Nodes, e.Nodes[0]) {
			changes[i].Nodes = append(changes[i].Nodes, e.Nodes[0])
			changes[i].To = e.To
			continue
		}
		latest[e.Text] = len(changes)
		e.Nodes = slices.Clone(e.Nodes)
		changes = append(changes, e)
	}
	return changes
}

package history

import (
	"context"
	"database/sql"
	"encoding/json"
	"slices"
	"time"
)

// needKind says why events are fetched.
type needKind int

const (
	ofGap     needKind = iota // the agent did not run
	ofSilence                 // no data arrived from some nodes
	ofEnds                    // fetched events have no end yet
	unread                    // the file has yet to be searched for the other kinds
)

// scope is what another node knows better than this one.
type scope struct {
	kind  needKind
	nodes []string  // of a silence, sorted
	from  time.Time // when this node stopped seeing them
	cut   time.Time // from when on this node has seen everything itself
}

// has reports whether the other node knows better what happened on a node.
func (s *scope) has(node string) bool {
	_, isSilent := slices.BinarySearch(s.nodes, node)
	return s.kind != ofSilence || isSilent
}

// fetched is a piece on its way into the file.
type fetched struct {
	scope
	events []Event // the oldest first
	during Range   // the time of the piece
	whole  Range   // that of all pieces
	done   chan error
}

// storeFetched waits until the goroutine that writes the file has stored a piece.
func (h *History) storeFetched(ctx context.Context, piece *fetched) error {
	if len(piece.events) == 0 {
		return nil
	}
	piece.done = make(chan error, 1)
	select {
	case h.pieces <- piece:
		return <-piece.done
	case <-ctx.Done():
		return ctx.Err()
	}
}

// writeFetched stores a piece in one transaction. What both nodes have recorded becomes one event.
func (f *eventFile) writeFetched(piece *fetched) error {
	if err := f.open(); err != nil {
		f.close()
		return err
	}
	tx, err := f.db.Begin()
	if err != nil {
		return err
	}
	defer func() { _ = tx.Rollback() }() // does nothing after Commit
	rows, err := readCounterparts(tx, piece)
	if err != nil {
		return err
	}
	u := newUnion(piece, rows)
	if err := u.renameIncidents(tx); err != nil {
		return err
	}
	corrections, err := f.writeRows(tx, u)
	if err != nil {
		return err
	}
	if err := f.prune(tx, 2*len(piece.events)+100); err != nil {
		return err
	}
	if err := tx.Commit(); err != nil {
		return err
	}
	f.remember(corrections)
	return nil
}

// row is a stored event, or one that is about to be.
type row struct {
	Event
	began     int64 // its key in the file; 0 if it is new
	isChanged bool
	isRemoved bool
	isRest    bool      // it is what is left of an own event that had ended, and the other node does not have it
	isSplit   bool      // its incident had ended, too
	cut       time.Time // if it is later than that of the piece
}

func (r *row) isOwn() bool { return r.RecordedBy == "" }

// readCounterparts returns the stored events that may be the same as fetched ones, the oldest first.
func readCounterparts(tx *sql.Tx, piece *fetched) (rows []*row, err error) {
	// What went on at the cut may have been recorded here some minutes later.
	const recordingDelay = 3 * time.Minute
	wanted := map[eventKey]bool{}
	for i := range piece.events {
		wanted[piece.events[i].counterpartKey()] = true
	}
	stored, err := tx.Query(`SELECT began, event FROM event WHERE ended IS NULL OR ended >= ?1 AND (began < ?2 OR ended >= ?3 AND began < ?4) ORDER BY began`,
		piece.during.From.Add(-2*slack).UnixMicro(), piece.during.To.Add(2*slack).UnixMicro(), piece.cut.Add(-catchUpTime).UnixMicro(), piece.cut.Add(recordingDelay).UnixMicro())
	if err != nil {
		return nil, err
	}
	defer stored.Close()
	for stored.Next() && len(rows) < 2*maxReadEvents {
		r := &row{}
		var text []byte
		if err := stored.Scan(&r.began, &text); err != nil {
			return nil, err
		}
		if json.Unmarshal(text, &r.Event) != nil || r.isRun() {
			continue
		}
		isPartition := r.Incident != "" && r.isAboutSilence()
		if wanted[r.counterpartKey()] || isPartition {
			rows = append(rows, r)
		}
	}
	return rows, stored.Err()
}

// writeRows returns the corrections of own events, by their former keys.
func (f *eventFile) writeRows(tx *sql.Tx, u *union) (map[int64]*correction, error) {
	rows := slices.DeleteFunc(u.rows, func(r *row) bool { return !r.isChanged && !r.isRemoved })
	for _, r := range rows {
		if err := deleteRow(tx, r.began); err != nil {
			return nil, err
		}
	}
	corrections := map[int64]*correction{}
	for _, r := range rows {
		c := &correction{cut: latest(u.cut, r.cut), isSplit: r.isSplit, end: r.To}
		if r.isRest {
			c.restSince = time.Now()
		}
		if !r.isRemoved {
			if err := insertNew(tx, &r.Event); err != nil {
				return nil, err
			}
			c.stored = &r.Event
		}
		if r.isOwn() && r.began != 0 {
			corrections[r.began] = c
		}
	}
	return corrections, nil
}

func deleteRow(tx *sql.Tx, key int64) error {
	_, err := tx.Exec(`DELETE FROM event WHERE began = ?`, key)
	return err
}

// insertNew stores an event without replacing another. If its key is taken, it begins some microseconds earlier.
func insertNew(tx *sql.Tx, e *Event) error {
	for isTaken := e.Kind != Change; isTaken; { // see rowOf
		if err := tx.QueryRow(`SELECT count(*) > 0 FROM event WHERE began = ?`, e.From.UnixMicro()).Scan(&isTaken); err != nil {
			return err
		}
		if isTaken {
			e.From = e.From.Add(-time.Microsecond)
		}
	}
	return insertEvent(tx, *e)
}

// renameIncidents gives one ID to the stored parts of an incident.
func (u *union) renameIncidents(tx *sql.Tx) error {
	for old, id := range u.renamed {
		if _, err := tx.Exec(`UPDATE event SET event = json_set(event, '$.incident', ?) WHERE ended >= ? AND event ->> 'incident' = ?`,
			id, u.earliest.UnixMicro(), old); err != nil {
			return err
		}
	}
	return nil
}

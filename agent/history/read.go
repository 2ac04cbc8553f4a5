package history

import (
	"bytes"
	"cmp"
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/ncruces/go-sqlite3"
)

const (
	// maxReadEvents and maxReadBytes limit what Read returns.
	maxReadEvents = 10_000
	maxReadBytes  = 8e6
	// MaxReadTime is how long to wait for Read. A file of 100 MB takes seconds, and several times as long on a busy node.
	MaxReadTime = 25 * time.Second
)

// Query selects events.
type Query struct {
	Since time.Duration // how far to look back
	Now   time.Time     // from when to look back; zero: from the newest event in the file
	From  time.Time     // selects the events that ended later or go on, instead of Since; may be zero
	To    time.Time     // selects the events that began earlier; zero: all
	Node  string        // empty: all nodes
	Check string        // empty: all checks

	// Summary selects causes, groups, changes and the times at which the agent ran, instead of causes and single results.
	Summary bool
	// Changes selects only the changes of nodes.
	Changes bool

	withRuns     bool // also selects the times at which an agent ran
	isOfAllKinds bool
}

// kinds returns the kinds of events that the query selects.
func (q *Query) kinds() []string {
	switch {
	case q.isOfAllKinds:
		return []string{Cause, Group, Result, Silent, Change, Running, Missing}
	case q.Changes:
		return []string{Change, Missing}
	case q.Summary:
		return []string{Cause, Group, Change, Running, Missing}
	case q.withRuns:
		return []string{Cause, Result, Silent, Running, Missing}
	}
	return []string{Cause, Result, Silent, Missing}
}

func jsonArray(texts []string) string {
	encoded, _ := json.Marshal(texts) // cannot fail
	return string(encoded)
}

// Read returns the events that match a query, the oldest first. Of more than 10,000 or 8 MB it keeps causes before
// the rest, and the newest first; an event of the kind Missing says so. Another process may write to the file at the
// same time.
func Read(ctx context.Context, path string, q Query) ([]Event, error) {
	events, err := q.read(ctx, path)
	if err != nil {
		return nil, fmt.Errorf("reading %s: %w", path, err)
	}
	return events, nil
}

func (q Query) read(ctx context.Context, path string) ([]Event, error) {
	if q.From.IsZero() && q.Now.IsZero() {
		newest, err := readEvents(ctx, path, `began = (SELECT max(began) FROM event)`)
		if len(newest) == 0 {
			return newest, err
		}
		q.Now = newest[0].From
	}
	q.From = cmp.Or(q.From, q.Now.Add(-q.Since))
	events, err := readJoined(ctx, path, `event ->> 'kind' IN (SELECT value FROM json_each(?5))
		AND (ended IS NULL OR ended >= ?1) AND began < coalesce(?2, began + 1)
		AND (?3 = '' OR event ->> 'kind' IN ('running', 'missing') OR EXISTS (SELECT 1 FROM json_each(event, '$.nodes') WHERE value = ?3))
		AND (?4 IN ('', event ->> 'check') OR event ->> 'kind' IN ('running', 'missing'))`,
		q.From.UnixMicro(), timeOrNull(q.To), q.Node, q.Check, jsonArray(q.kinds()))
	return slices.DeleteFunc(events, func(e Event) bool { return e.isProblem() && !q.selects(&e) }), err
}

// selects is for problems, which may have other times and nodes after they were joined.
func (q *Query) selects(e *Event) bool {
	isOfNode := q.Node == "" || slices.Contains(e.Nodes, q.Node)
	isOfTime := !e.known().To.Before(q.From) && e.From.Before(cmp.Or(q.To, forever))
	return isOfNode && isOfTime && slices.Contains(q.kinds(), e.Kind)
}

var errNotStored = errors.New("this agent stores no history")

// Read reads from the file of h, like the function Read, and returns a JSON array. It also names the gaps, and says if
// events wait for the disk, and which changes the nodes cannot see.
func (h *History) Read(ctx context.Context, q Query) (json.RawMessage, error) {
	q.withRuns = true
	events, err := h.read(ctx, &q)
	if err != nil {
		return nil, err
	}
	events = withGaps(events, &q)
	selectsChanges := q.Changes || q.Summary
	if selectsChanges && q.Check == "" && h.cfg.View != nil {
		events = append(events, changeGaps(h.cfg.View(), &q)...)
	}
	return encodeEvents(events)
}

// read adds to the stored events what only the running agent knows.
func (h *History) read(ctx context.Context, q *Query) ([]Event, error) {
	if h.cfg.File == "" {
		return nil, errNotStored
	}
	writingSince := h.writingSince.Load()
	isStalled := writingSince != nil && time.Since(*writingSince) > maxWriteTime
	events, err := Read(ctx, h.cfg.File, *q)
	if isDamage(err) {
		h.readDamage.Store(true)
		return nil, fmt.Errorf("%w; what is left can be read in some seconds", err)
	}
	if err != nil {
		return nil, err
	}
	if isStalled && cmp.Or(q.To, time.Now()).After(*writingSince) {
		events = append(events, missingEvent(*writingSince, time.Now(), notStored))
	}
	if !q.Changes {
		events = h.run.update(events, time.Now())
	}
	return events, nil
}

// beginningOfNth returns when the nth event after a time began, or the zero time if there are fewer.
func beginningOfNth(ctx context.Context, path string, after time.Time, n int) (time.Time, error) {
	events, err := readEvents(ctx, path, `began = (SELECT began FROM event WHERE began > ? ORDER BY began LIMIT 1 OFFSET ?)`, after.UnixMicro(), n)
	if len(events) == 0 {
		return time.Time{}, err
	}
	return events[0].From, err
}

// encodeEvents encodes one event at a time. For a whole list, encoding/json keeps a buffer of up to twice its size.
// It clears the events, so that their memory is free for the result.
func encodeEvents(events []Event) (json.RawMessage, error) {
	pieces := [][]byte{[]byte("[")}
	for i := range events {
		encoded, err := json.Marshal(&events[i])
		if err != nil {
			return nil, err
		}
		events[i] = Event{}
		if i > 0 {
			pieces = append(pieces, []byte(","))
		}
		pieces = append(pieces, encoded)
	}
	return bytes.Join(append(pieces, []byte("]")), nil), nil
}

// readEvents returns the events that an SQL condition selects, the oldest first.
func readEvents(ctx context.Context, path, condition string, args ...any) ([]Event, error) {
	events, err := readEventsInMode(ctx, "ro", path, condition, args...)
	if errors.Is(err, sqlite3.READONLY_ROLLBACK) { // an agent was killed during a write, which has to be undone first
		events, err = readEventsInMode(ctx, "rw", path, condition, args...)
	}
	slices.SortStableFunc(events, func(a, b Event) int { return a.From.Compare(b.From) })
	return events, err
}

// readEventsInMode opens the file in the mode "ro" or "rw".
func readEventsInMode(ctx context.Context, mode, path, condition string, args ...any) ([]Event, error) {
	db, err := openDatabase(path, "_pragma=busy_timeout(5000)&mode="+mode)
	if err != nil {
		return nil, err
	}
	defer db.Close()
	if _, err := readVersion(db); err != nil {
		return nil, err
	}
	tx, err := db.BeginTx(ctx, nil)
	if err != nil {
		return nil, err
	}
	defer func() { _ = tx.Rollback() }() // nothing is written
	keys, err := selectKeys(ctx, tx, condition, args...)
	if err != nil {
		return nil, err
	}
	return loadEvents(tx, keys)
}

// selectKeys returns when the matching events began, the most important first. Sorting whole events would take
// as much memory as the file has bytes.
func selectKeys(ctx context.Context, tx *sql.Tx, condition string, args ...any) ([]int64, error) {
	rows, err := tx.QueryContext(ctx, `SELECT began, event ->> 'kind' IN ('cause', 'running', 'missing') FROM event WHERE `+condition, args...)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	var important, others []int64
	for rows.Next() {
		var began int64
		var isImportant bool
		if err := rows.Scan(&began, &isImportant); err != nil {
			return nil, err
		}
		if isImportant {
			important = append(important, began)
		} else {
			others = append(others, began)
		}
	}
	slices.Sort(important)
	slices.Sort(others)
	keys := slices.Concat(others, important)
	slices.Reverse(keys)
	return keys, rows.Err()
}

// loadEvents returns the events with the first keys, and one of the kind Missing for those beyond the limits.
func loadEvents(tx *sql.Tx, keys []int64) ([]Event, error) {
	load, err := tx.Prepare(`SELECT event FROM event WHERE began = ?`)
	if err != nil {
		return nil, err
	}
	defer load.Close()
	events := make([]Event, 0, min(len(keys), maxReadEvents)+1)
	size := 0
	for i, began := range keys {
		if i == maxReadEvents || size >= maxReadBytes {
			omitted := keys[i:]
			return append(events, missingEvent(time.UnixMicro(slices.Min(omitted)), time.UnixMicro(slices.Max(omitted)+1), tooManyEvents)), nil
		}
		var stored []byte
		if err := load.QueryRow(began).Scan(&stored); err != nil {
			return nil, err
		}
		var e Event
		if json.Unmarshal(stored, &e) != nil {
			e = missingEvent(time.UnixMicro(began), time.UnixMicro(began+1), fileDamaged)
		}
		events = append(events, e)
		size += len(stored)
	}
	return events, nil
}

package history

import (
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	_ "github.com/ncruces/go-sqlite3/driver" // registers sqlite3
)

const (
	// Retention is how long events are stored.
	Retention = 30 * 24 * time.Hour
	// MaxNodes is how many nodes of an event are stored.
	MaxNodes = 100
)

// migrations[n] changes the schema from PRAGMA user_version n to n+1. Earlier versions of the program
// must be able to use the result: one that they cannot use has at least version foreignVersion. Times are
// in microseconds since 1970.
var migrations = []string{`
CREATE TABLE event (
	began INTEGER PRIMARY KEY,
	ended INTEGER,             -- NULL: it goes on
	event TEXT NOT NULL        -- an Event as JSON
);
CREATE INDEX event_ended ON event (ended);`}

// foreignVersion is the lowest PRAGMA user_version of files that this version of the program cannot use.
const foreignVersion = 100

// errForeign means that a later version of the program has written the file.
var errForeign = errors.New("a later version of Grapevine wrote this file, in a format that this version does not know: read it with the later one")

// firstKeptQuery returns when the event after the ?2 oldest began if the file has more than ?1 bytes, and else 0.
const firstKeptQuery = `SELECT coalesce((
	SELECT began FROM event ORDER BY began
	LIMIT (SELECT (page_count - freelist_count) * page_size > ?1 FROM pragma_page_count, pragma_freelist_count, pragma_page_size)
	OFFSET ?2), 0)`

// eventFile writes events to an SQLite file. It is used by one goroutine at a time.
type eventFile struct {
	path    string  // empty: events are not stored
	maxSize int     // bytes
	db      *sql.DB // nil: not open
}

// write stores events that are new or have changed. It replaces a damaged file, so that the next write
// succeeds.
func (f *eventFile) write(events []Event) error {
	if f.path == "" || len(events) == 0 {
		return nil
	}
	err := f.open()
	if err == nil {
		err = f.insert(events)
	}
	if err != nil {
		f.close() // so that the next attempt does not depend on this one
	}
	switch {
	case isDamage(err):
		return fmt.Errorf("%w; %s", err, f.replace())
	case errors.Is(err, errForeign):
		return fmt.Errorf("%w; %s", err, f.setAside())
	}
	return err
}

// setAside renames a file that a later version has written, so that the next write begins a new one. It returns
// a text that says so, or why it failed.
func (f *eventFile) setAside() string {
	newPath := f.path + ".later-version"
	if err := os.Rename(f.path, newPath); err != nil {
		return err.Error()
	}
	return "renamed to " + newPath
}

// open opens the file, unless that has been done, and brings its schema up to date.
func (f *eventFile) open() error {
	if f.db != nil {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(f.path), 0o750); err != nil { // the disk may have been replaced
		return err
	}
	if err := makePrivate(f.path); err != nil {
		return err
	}
	// There is at most one transaction in a second, so each is synced: if the node dies, the last
	// second is the one that matters. There is no write-ahead log, because SQLite would map it into
	// memory, and a disk that hangs would stop the whole agent.
	const pragmas = "_pragma=busy_timeout(5000)&_pragma=journal_mode(truncate)&_pragma=synchronous(full)&_pragma=cache_size(-256)"
	modeOfJournal := "&modeof=" + strings.ReplaceAll(url.QueryEscape(f.path), "+", "%20") // SQLite takes + literally
	db, err := openDatabase(f.path, pragmas+modeOfJournal)
	if err != nil {
		return err
	}
	f.db = db
	return f.migrate()
}

// makePrivate creates a file if it is missing, and hides it from other users. SQLite would let all users read it.
func makePrivate(path string) error {
	const mode = 0o600
	file, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, mode)
	if err != nil {
		return err
	}
	_ = file.Chmod(mode) // some file systems have no modes
	return file.Close()
}

// readVersion returns the version of the schema, or errForeign.
func readVersion(db *sql.DB) (version int, err error) {
	err = db.QueryRow(`PRAGMA user_version`).Scan(&version)
	if err == nil && version >= foreignVersion {
		err = errForeign
	}
	return version, err
}

func (f *eventFile) migrate() error {
	version, err := readVersion(f.db)
	if err != nil {
		return err
	}
	for ; version < len(migrations); version++ {
		if _, err := f.db.Exec(fmt.Sprintf("BEGIN; %s PRAGMA user_version = %d; COMMIT", migrations[version], version+1)); err != nil {
			return fmt.Errorf("migrating to version %d: %w", version+1, err)
		}
	}
	return nil
}

// insert writes events and deletes old ones, in one transaction.
func (f *eventFile) insert(events []Event) error {
	tx, err := f.db.Begin()
	if err != nil {
		return err
	}
	defer func() { _ = tx.Rollback() }() // does nothing after Commit
	for _, e := range events {
		if err := insertEvent(tx, e); err != nil {
			return err
		}
	}
	surplus := 2*len(events) + 100 // more than are added, so that the file shrinks
	if err := f.prune(tx, surplus); err != nil {
		return err
	}
	return tx.Commit()
}

func insertEvent(tx *sql.Tx, e Event) error {
	if len(e.Nodes) > MaxNodes {
		e.AllNodes = e.NodeCount()
		e.Nodes = e.Nodes[:MaxNodes]
	}
	e.limitErrors()
	text, err := json.Marshal(e)
	if err != nil {
		return err
	}
	began, err := rowOf(tx, &e)
	if err != nil {
		return err
	}
	ended := e.To
	if e.isFetched() { // this node does not see its end, and must not keep it for ever
		ended = e.End()
	}
	_, err = tx.Exec(`INSERT OR REPLACE INTO event (began, ended, event) VALUES (?, ?, ?)`, began, timeOrNull(ended), string(text))
	return err
}

// prune deletes events that are older than Retention. If the file is too large, it also replaces so many of
// the oldest by one that says that they are missing.
func (f *eventFile) prune(tx *sql.Tx, surplus int) error {
	var firstKept int64
	if err := tx.QueryRow(firstKeptQuery, f.maxSize, surplus).Scan(&firstKept); err != nil {
		return err
	}
	oldest := time.Now().Add(-Retention)
	if _, err := tx.Exec(`DELETE FROM event WHERE ended < ? OR began < ?`, oldest.UnixMicro(), firstKept); err != nil {
		return err
	}
	if firstKept <= oldest.UnixMicro() {
		return nil
	}
	return insertEvent(tx, missingEvent(oldest, time.UnixMicro(firstKept), fileTooLarge))
}

func (f *eventFile) close() {
	if f.db != nil {
		_ = f.db.Close() // the file has all that was committed
		f.db = nil
	}
}

func openDatabase(path, options string) (*sql.DB, error) {
	options += "&_pragma=temp_store(memory)" // containers have no directory for temporary files
	name := url.URL{Scheme: "file", OmitHost: true, Path: path, RawQuery: options}
	db, err := sql.Open("sqlite3", name.String())
	if err != nil {
		return nil, err
	}
	db.SetMaxOpenConns(1) // each takes some megabytes
	return db, nil
}

func timeOrNull(t time.Time) sql.NullInt64 {
	return sql.NullInt64{Int64: t.UnixMicro(), Valid: !t.IsZero()}
}

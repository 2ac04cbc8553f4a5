package history

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/ncruces/go-sqlite3"
)

// isDamage reports whether an error means that the content of the file is damaged.
func isDamage(err error) bool {
	return errors.Is(err, sqlite3.CORRUPT) || errors.Is(err, sqlite3.NOTADB)
}

// hasDamage reads the whole file.
func (f *eventFile) hasDamage() bool {
	err := f.open()
	result := "ok"
	if err == nil {
		err = f.db.QueryRow(`PRAGMA integrity_check(1)`).Scan(&result)
	}
	return isDamage(err) || result != "ok"
}

// replace renames a damaged file, and writes what can be read of it to a new one. It returns a text that
// says so, or why it failed.
func (f *eventFile) replace() string {
	f.close()
	damagedPath, err := renameDamaged(f.path)
	if err != nil {
		return err.Error()
	}
	if err := f.open(); err != nil {
		f.close()
		return "renamed to " + damagedPath
	}
	copied, err := f.copyReadable(damagedPath)
	if err != nil {
		f.close()
		return fmt.Sprintf("renamed to %s; copying its events failed: %v", damagedPath, err)
	}
	now := time.Now()
	_ = f.insert([]Event{missingEvent(now.Add(-Retention), now, fileDamaged)}) // the next write reports a disk that fails
	return fmt.Sprintf("renamed to %s, of which %d events could be read", damagedPath, copied)
}

// renameDamaged returns the new name of the file. It deletes files that were renamed before, so that
// they do not fill the disk.
func renameDamaged(path string) (newPath string, err error) {
	earlier, _ := filepath.Glob(path + ".corrupt-*") // fails only for invalid patterns
	for _, name := range earlier {
		_ = os.Remove(name)
	}
	newPath = fmt.Sprintf("%s.corrupt-%d", path, time.Now().Unix())
	for _, suffix := range []string{"-journal", ""} {
		if err := os.Rename(path+suffix, newPath+suffix); err != nil && !errors.Is(err, os.ErrNotExist) {
			return "", err
		}
	}
	return newPath, nil
}

// ReadFile reads a file that no agent uses, like Read, and names the gaps. If the file is damaged, it returns what
// can still be read, and isPartial is true.
func ReadFile(ctx context.Context, path string, q Query) (events []Event, isPartial bool, err error) {
	q.withRuns = true
	events, err = Read(ctx, path, q)
	if err == nil {
		return withGaps(events, &q), false, nil
	}
	if !isDamage(err) {
		return nil, false, err
	}
	directory, tempErr := os.MkdirTemp("", "grapevine-history-")
	if tempErr != nil {
		return nil, false, errors.Join(err, tempErr)
	}
	defer os.RemoveAll(directory)
	readable := &eventFile{path: filepath.Join(directory, "history.db")}
	defer readable.close()
	if openErr := readable.open(); openErr != nil {
		return nil, false, errors.Join(err, openErr)
	}
	copied, copyErr := readable.copyReadable(path)
	if copyErr != nil || copied == 0 {
		return nil, false, errors.Join(err, copyErr)
	}
	events, err = Read(ctx, readable.path, q)
	return withGaps(events, &q), true, err
}

// copyReadable copies the events before the first damaged page and those after the last one.
func (f *eventFile) copyReadable(damagedPath string) (copied int, err error) {
	damaged, err := openDatabase(damagedPath, "mode=rw&_pragma=cache_size(-256)")
	if err != nil {
		return 0, err
	}
	defer damaged.Close()
	tx, err := f.db.Begin()
	if err != nil {
		return 0, err
	}
	defer func() { _ = tx.Rollback() }() // does nothing after Commit
	for _, order := range []string{"ASC", "DESC"} {
		err := copyUntilDamage(tx, damaged, order)
		if err != nil && !isDamage(err) {
			return 0, err
		}
	}
	if err := tx.QueryRow(`SELECT count(*) FROM event`).Scan(&copied); err != nil {
		return 0, err
	}
	return copied, tx.Commit()
}

// copyUntilDamage copies events in the order ASC or DESC. It returns the error that ended it.
func copyUntilDamage(to *sql.Tx, from *sql.DB, order string) error {
	rows, err := from.Query(`SELECT began, ended, event FROM event WHERE json_valid(event) ORDER BY began ` + order)
	if err != nil {
		return err
	}
	defer rows.Close()
	for rows.Next() {
		var began int64
		var ended sql.NullInt64
		var event string
		if err := rows.Scan(&began, &ended, &event); err != nil {
			return err
		}
		if _, err := to.Exec(`INSERT OR IGNORE INTO event (began, ended, event) VALUES (?, ?, ?)`, began, ended, event); err != nil {
			return err
		}
	}
	return rows.Err()
}

package history

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
)

// damagePages overwrites pages of a file, which begin with page 0.
func damagePages(t *testing.T, path string, first, n int64) {
	t.Helper()
	const pageSize = 4096
	file, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if _, err := file.WriteAt(bytes.Repeat([]byte{0xa5}, int(n*pageSize)), first*pageSize); err != nil {
		t.Fatal(err)
	}
}

// A disk has lost some pages of the file. New events can still be written, so only reading shows it.
func TestHistoryCanBeReadAgainAfterDamage(t *testing.T) {
	for name, damage := range map[string]struct {
		page int64 // the first that is damaged
		left int   // how many of the 1,000 events can be read at least
	}{
		"in the middle":    {20, 500},
		"at the beginning": {0, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newFile(t)
				events := numberedEvents(0, 1000)
				mustWrite(t, f, events)
				f.close()
				damagePages(t, f.path, damage.page, 4)
				query := Query{Since: 48 * time.Hour}
				h := newHistory(t, f.path, func() diagnosis.Status { return diagnosis.Status{Time: time.Now()} })
				if _, err := h.Read(t.Context(), query); !isDamage(err) {
					t.Fatalf("got %v, want an error of a damaged file", err)
				}
				runFor(t, h, 10*time.Second)

				left := readAll(t, f.path, query)
				if left[0].Text != fileDamaged {
					t.Fatalf("the answer does not say that events are lost: %+v", left[0])
				}
				left = left[1:]
				if len(left) < damage.left || len(left) >= len(events) {
					t.Fatalf("%d events are left, want %d or more, but not all", len(left), damage.left)
				}
				keepsBothEnds := len(left) > 0 && left[0].From.Equal(events[0].From) && left[len(left)-1].From.Equal(events[len(events)-1].From)
				if len(left) > 0 && !keepsBothEnds {
					t.Error("the oldest or the newest event is lost")
				}
				if renamed, _ := filepath.Glob(f.path + ".corrupt-*[0-9]"); len(renamed) != 1 {
					t.Errorf("renamed files: %v, want one", renamed)
				}
			})
		})
	}
}

// The disk of a dead node is often damaged.
func TestFileOfDeadNodeIsReadInPart(t *testing.T) {
	f := newFile(t)
	mustWrite(t, f, numberedEvents(0, 1000))
	f.close()
	query := Query{Since: 48 * time.Hour}
	if _, isPartial, err := ReadFile(t.Context(), f.path, query); isPartial || err != nil {
		t.Errorf("a sound file: %v, %v", isPartial, err)
	}
	damagePages(t, f.path, 20, 4)
	events, isPartial, err := ReadFile(t.Context(), f.path, query)
	if err != nil || !isPartial || len(events) < 500 {
		t.Errorf("%d events are left, %v, %v", len(events), isPartial, err)
	}
	damagePages(t, f.path, 0, 1)
	if _, _, err := ReadFile(t.Context(), f.path, query); !isDamage(err) {
		t.Errorf("nothing is left: got %v, want an error of a damaged file", err)
	}
}

// Reading may have failed before the file was replaced.
func TestSoundFileIsNotReplaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFile(t)
		mustWrite(t, f, numberedEvents(0, 10))
		f.close()
		h := newHistory(t, f.path, func() diagnosis.Status { return diagnosis.Status{Time: time.Now()} })
		h.readDamage.Store(true)
		runFor(t, h, 10*time.Second)
		if renamed, _ := filepath.Glob(f.path + ".corrupt-*"); len(renamed) != 0 {
			t.Errorf("renamed files: %v, want none", renamed)
		}
	})
}

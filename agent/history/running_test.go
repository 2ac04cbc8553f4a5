package history

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// The history tells when the agent did not run, also if it was killed.
func TestRunningTimes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		begin := time.Now()
		file := filepath.Join(t.TempDir(), "history.db")
		runFor(t, newHistory(t, file, storyStatus(begin)), 25*time.Minute)
		time.Sleep(time.Hour)
		runFor(t, newHistory(t, file, storyStatus(begin)), 5*time.Minute)
		events := readAll(t, file, Query{From: begin, Summary: true, Node: "c"})
		want := []string{"running[]  ok 0s-25m0s", "running[]  ok 1h25m0s-1h30m0s"}
		if got := describeEvents(begin, events); !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}

		var r run
		var stored []Event
		for _, minute := range []int{0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 20} { // frozen for 9 minutes
			stored = append(stored, r.tick(begin.Add(time.Duration(minute)*time.Minute))...)
		}
		want = []string{"running[]  ok 0s-0s", "running[]  ok 0s-10m0s", "running[]  ok 0s-11m0s", "running[]  ok 20m0s-20m0s"}
		if got := describeEvents(begin, stored); !slices.Equal(got, want) {
			t.Errorf("stored %q, want %q", got, want)
		}
	})
}

// What happened last night can be read later, with the problems that followed from a cause.
func TestTimeOfQuery(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		begin := time.Now()
		file := filepath.Join(t.TempDir(), "history.db")
		runFor(t, newHistory(t, file, storyStatus(begin)), 20*time.Minute)
		minute := func(n int) time.Time { return begin.Add(time.Duration(n) * time.Minute) }
		for _, tc := range []struct {
			name  string
			query Query
			want  string
		}{
			{"before the first problem", Query{From: minute(0), To: minute(1)}, ""},
			{"while only one disk was slow", Query{From: minute(2), To: minute(4)}, "result[a] /var, cause[a] /var"},
			{"after its end", Query{From: minute(12), To: minute(14)}, "result[b] /srv, cause[b] /srv"},
			{"as a summary", Query{From: minute(12), To: minute(14), Summary: true}, "running[] , cause[b] /srv"},
		} {
			var got []string
			for _, line := range describeEvents(begin, readAll(t, file, tc.query)) {
				got = append(got, strings.Split(line, " critical")[0])
			}
			if joined := strings.ReplaceAll(strings.Join(got, ", "), "  ok 0s-20m0s", " "); joined != tc.want {
				t.Errorf("%s: got %q, want %q", tc.name, joined, tc.want)
			}
		}
	})
}

// Of an event on many nodes, some names are stored, and the number of all.
func TestManyNodes(t *testing.T) {
	f := newFile(t)
	events := numberedEvents(0, 1)
	events[0].Nodes = slices.Repeat([]string{"a"}, 3*MaxNodes)
	mustWrite(t, f, events)
	got := readAll(t, f.path, Query{Since: 48 * time.Hour})
	if len(got[0].Nodes) != MaxNodes || got[0].AllNodes != 3*MaxNodes {
		t.Errorf("%d names of %d nodes", len(got[0].Nodes), got[0].AllNodes)
	}
}

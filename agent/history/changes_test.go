package history

import (
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/change"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

func TestSimultaneousChangesAreStoredOnce(t *testing.T) {
	const nodes = 200
	v := clusterview.View{Time: time.Now()}
	made := change.Change{Key: change.ParseKey("version kubelet"), Time: v.Time.Add(-time.Minute), What: "v1 to v2"}
	for i := range nodes {
		v.Nodes = append(v.Nodes, clusterview.Node{Name: fmt.Sprint("n", i), Last: &health.Snapshot{Facts: health.Facts{made.Fact()}}})
	}
	path := filepath.Join(t.TempDir(), "history.db")
	for range 2 { // runs of the agent
		h := New(Config{File: path, MaxSize: 1e8})
		h.recordChanges(v)
		h.recordChanges(v)
		if err := h.file.write(h.queue); err != nil || len(h.queue) != nodes {
			t.Fatalf("%d events are written: %v", len(h.queue), err)
		}
		h.file.close()
	}
	events, err := Read(t.Context(), path, Query{Changes: true, Since: time.Hour})
	if err != nil || len(events) != nodes {
		t.Fatalf("%d events are stored: %v", len(events), err)
	}
	if rows := Changes(events); len(rows) != 1 || len(rows[0].Nodes) != nodes || rows[0].Text != "kubelet (v1 to v2)" {
		t.Errorf("the rollout is %v", rows)
	}
	if open, err := readEvents(t.Context(), path, "ended IS NULL"); err != nil || len(open) > 0 {
		t.Errorf("version 0.2.0 would take %d events for problems: %v", len(open), err)
	}
}

func TestRepeatsAndMissedChanges(t *testing.T) {
	began := time.Now().Add(-time.Hour)
	r := change.Record{Change: change.Change{Key: change.ParseKey("sysctl a"), Time: began, What: "0 to 1"}, Repeats: 1, First: began}
	path := filepath.Join(t.TempDir(), "history.db")
	h := New(Config{File: path, MaxSize: 1e8})
	share := func(count string) {
		facts := health.Facts{r.Fact(), {Name: health.ChangeCount, Value: count}}
		h.recordChanges(clusterview.View{Time: time.Now(), Nodes: []clusterview.Node{{Name: "n", Last: &health.Snapshot{Facts: facts.Sorted()}}}})
	}
	share("5")
	r.Repeats, r.What, r.Time = 2, "1 to 0", began.Add(90*time.Second+700*time.Microsecond)
	share("5")
	r.Move(-time.Hour)
	share("5")
	share("8")
	if err := h.file.write(h.queue); err != nil {
		t.Fatal(err)
	}
	h.file.close()
	events, err := Read(t.Context(), path, Query{Changes: true, Since: 3 * time.Hour})
	if err != nil || len(events) != 2 || events[1].Text != "this node has missed 3 changes on n: ask n" || !events[1].LacksChanges() {
		t.Fatalf("%v: %+v", err, events)
	}
	rows := Changes(events)
	if len(rows) != 1 || rows[0].Text != "a (1 to 0), the last of 2 changes in 90 s" || rows[0].From.Sub(began).Round(time.Second) != 90*time.Second {
		t.Errorf("the rows are %+v", rows)
	}
}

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

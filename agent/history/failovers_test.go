package history

import (
	"net/netip"
	"path/filepath"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
	"github.com/grapevine-mesh/grapevine/test/try"
)

func TestAddressesThatMoveTogetherAreOneChange(t *testing.T) {
	start := time.Now().Add(-10 * time.Minute).Truncate(time.Second)
	holders := make([]health.Holder, 200)
	for i := range holders {
		holders[i] = health.Holder{Address: netip.AddrFrom4([4]byte{10, 0, 0, byte(i)}), Nodes: []string{"a"}, From: "z", Since: start.Add(-time.Hour)}
	}
	holders[150].Of = health.APIAddress
	path := filepath.Join(t.TempDir(), "history.db")
	h := New(Config{File: path, MaxSize: 1e8})
	move := func(seconds int, moved []health.Holder, to ...string) {
		now := start.Add(time.Duration(seconds) * time.Second)
		for i := range moved {
			moved[i].From = moved[i].Nodes[0]
			moved[i].Nodes = to
			moved[i].Since = now
		}
		judge := clusterview.Node{Name: "judge", Up: true, Snapshot: &health.Snapshot{Facts: health.HolderFacts(holders)}}
		h.recordChanges(clusterview.View{Time: now, Nodes: []clusterview.Node{judge}})
	}
	move(0, nil)
	move(10, holders[:100], "b")
	move(20, holders[100:], "c")
	move(30, holders[:100], "a")
	move(40, holders[:1], "b")
	move(50, holders[1:2], "b", "c")
	move(50, holders[2:3])
	move(200, holders[3:4], "b")
	try.Must(t, h.file.write(h.queue))
	h.file.close()

	events, err := Read(t.Context(), path, Query{Changes: true, Since: 2 * time.Hour})
	try.Must(t, err)
	var got []string
	for _, row := range Changes(events) {
		got = append(got, row.Text)
	}
	want := []string{
		"failover from a to b and c: 10.0.0.150 (API), 10.0.0.0 and 198 more",
		"failover from b to a: 10.0.0.0, 10.0.0.1 and 98 more",
		"failover from a to b: 10.0.0.0",
		"failover from a to b: 10.0.0.3",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

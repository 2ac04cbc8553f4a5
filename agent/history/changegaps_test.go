package history

import (
	"slices"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/change"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

func TestChangeGaps(t *testing.T) {
	noon := time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC)
	node := func(name, path string, age time.Duration) clusterview.Node {
		facts := change.Gap{Path: path, Since: noon.Add(-age), Why: "why"}.Facts()
		return clusterview.Node{Name: name, Snapshot: &health.Snapshot{Facts: facts.Sorted()}}
	}
	view := clusterview.View{
		Time:  noon.Add(time.Second),
		Nodes: []clusterview.Node{node("a", "/opt", time.Hour), node("b", "/opt", 2*time.Hour), node("c", "", -time.Hour), {Name: "down"}},
	}
	for name, c := range map[string]struct {
		query Query
		want  []string
	}{
		"all": {Query{}, []string{
			"Incomplete from 2026-12-01 10:00 to 2026-12-01 12:01 UTC: changes in /opt on a and b are not known (why).",
			"Incomplete from 2026-12-01 12:00 to 2026-12-01 12:01 UTC: changes on c are not known (why).",
		}},
		"one node": {Query{Node: "a"}, []string{"Incomplete from 2026-12-01 11:00 to 2026-12-01 12:01 UTC: changes in /opt on a are not known (why)."}},
		"before":   {Query{To: noon.Add(-3 * time.Hour)}, nil},
	} {
		if got := Omissions(changeGaps(view, &c.query)); !slices.Equal(got, c.want) {
			t.Errorf("%s: %q", name, got)
		}
	}
}

package canstop

import (
	"slices"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

func TestWhichNodesAreExpectedBack(t *testing.T) {
	const others = "cp-1 cp-2"
	nothing := func(*Cluster) {}
	takesOverMember := func(c *Cluster) { c.find("worker").Etcd = []Member{newMember("", 2, 3)} }
	stillANode := func(c *Cluster) { c.WithoutAgent = []string{"cp-3.example"} }
	readyNode := func(c *Cluster) {
		c.WithoutAgent, c.ReadyWithoutAgent = []string{"cp-3.example"}, []string{"cp-3.example"}
	}
	for name, test := range map[string]struct {
		leaves        string
		before, after edit
		absence       time.Duration
		isExpected    bool
	}{
		"a voter":                           {"cp-3", nothing, on("cp-1", missesThird), rebootTime, true},
		"a voter that others reach":         {"cp-3", nothing, nothing, rebootTime - 1, true},
		"it is back without its agent":      {"cp-3", nothing, nothing, rebootTime, false},
		"without etcd, its Node is ready":   {"cp-3", on("cp-3", noEtcd), readyNode, rebootTime, false},
		"a worker":                          {"worker", nothing, nothing, 0, false},
		"its member runs on another node":   {"cp-3", nothing, takesOverMember, 0, false},
		"its member is checked from afar":   {"cp-3", nothing, on("worker", watchesAll), rebootTime - 1, true},
		"no member works":                   {"cp-3", nothing, on(others, killed), rebootTime - 1, true},
		"no member has worked for long":     {"cp-3", nothing, on(others, killed), rebootTime, false},
		"its member has never responded":    {"cp-3", on("cp-3", unidentified), nothing, rebootTime - 1, true},
		"it only checked members of others": {"cp-3", onMember("cp-3", func(m *Member) { m.Local = false }), nothing, rebootTime, false},
		"without etcd, its Node remains":    {"cp-3", on("cp-3", noEtcd), stillANode, rebootTime, true},
	} {
		c := newCluster(3)
		var s servers
		update := func(at time.Duration) []Node {
			view := viewOf(c)
			view.Time = time.Unix(0, 0).Add(at)
			return s.update(&view, c)
		}
		test.before(c)
		update(0)
		without(test.leaves)(c)
		test.after(c)
		update(0)
		if departed := update(test.absence); (len(departed) == 1) != test.isExpected {
			t.Errorf("%s: %+v are expected back", name, departed)
		}
	}
}

func TestNodesThatAreNotMissed(t *testing.T) {
	for name, change := range map[string]func(first, second *clusterview.View){
		"it has never reported": func(first, _ *clusterview.View) { first.Nodes[0].Age = -1 },
		"it was forgotten":      func(_, second *clusterview.View) { second.Forgotten = []string{"cp-1"} },
		"it is in the mesh":     func(first, second *clusterview.View) { second.Nodes = slices.Clone(first.Nodes) },
	} {
		whole, rest := newCluster(3), newCluster(3)
		without("cp-1")(rest)
		first, second := viewOf(whole), viewOf(rest)
		change(&first, &second)
		var s servers
		s.update(&first, whole)
		if departed := s.update(&second, rest); len(departed) > 0 {
			t.Errorf("%s: %+v are expected back", name, departed)
		}
	}
}

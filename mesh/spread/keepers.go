package spread

import (
	"slices"

	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

const (
	// ZoneTag is the operator's tag for nodes that are likely to fail together.
	ZoneTag = "zone"

	minKeepers     = 3  // of a zone, so that two may fail
	nodesPerKeeper = 64 // so that a keeper spends about as much on its nodes as on the other keepers
)

// SelectKeepers returns the nodes that keep the values of all nodes. In a cluster of up to
// limit nodes, each one does. In a large cluster, a few of each zone do. Nobody is elected:
// all nodes that know the same members select the same keepers.
//
// wasLarge is what isLarge was the last time. It changes only when the number of nodes is a
// tenth beyond the limit, so that one member more or less does not change it back and
// forth.
func SelectKeepers(members map[string]clusterview.Member, limit int, wasLarge bool) (keepers []string, isLarge bool) {
	known := 0
	aliveByZone := map[string][]string{}
	for name, m := range members {
		if m.State != clusterview.Left {
			known++
		}
		if m.State == clusterview.Alive && m.Transport != "" {
			zone := m.Tags[ZoneTag]
			aliveByZone[zone] = append(aliveByZone[zone], name)
		}
	}
	if wasLarge {
		isLarge = known >= limit-limit/10
	} else {
		isLarge = known > limit+limit/10
	}
	for zone, names := range aliveByZone {
		if isLarge {
			count := max(minKeepers, len(names)/nodesPerKeeper)
			names = Preferred(zone, names)
			names = names[:min(len(names), count)]
		}
		keepers = append(keepers, names...)
	}
	slices.Sort(keepers)
	return keepers, isLarge
}

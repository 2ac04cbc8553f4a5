package clusterview

import (
	"cmp"
	"net/netip"
	"slices"

	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// Holders are virtual addresses with the nodes that hold them.
type Holders []health.Holder

// Holders returns each virtual address that a node which is up reports, once. Those of the API come first.
func (v *View) Holders() (all Holders) {
	for i := range v.Nodes {
		if n := &v.Nodes[i]; n.Up {
			all = append(all, health.HoldersOf(n.Snapshot)...)
		}
	}
	slices.SortStableFunc(all, func(a, b health.Holder) int { return b.Since.Compare(a.Since) })
	isSeen := map[netip.Addr]bool{}
	all = slices.DeleteFunc(all, func(h health.Holder) bool {
		isOutdated := isSeen[h.Address]
		isSeen[h.Address] = true
		return isOutdated
	})
	return all.Sorted()
}

// Sorted returns a copy with the addresses of the API first.
func (all Holders) Sorted() Holders {
	rank := func(h health.Holder) float64 { return health.BoolValue(h.Of != health.APIAddress) }
	return slices.SortedFunc(slices.Values(all), func(a, b health.Holder) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), a.Address.Compare(b.Address))
	})
}

// ByNode returns the addresses of each node. Those that no node holds are under the empty name.
func (all Holders) ByNode() map[string]Holders {
	byNode := map[string]Holders{}
	for _, h := range all {
		if len(h.Nodes) == 0 {
			byNode[""] = append(byNode[""], h)
		}
		for _, node := range h.Nodes {
			byNode[node] = append(byNode[node], h)
		}
	}
	return byNode
}

// List names the first addresses, and counts the rest: "10.0.0.100 (API), 10.0.0.200 (shop/web) and 3 more".
func (all Holders) List(most int) string {
	const maxName = 127 // of a Service with its namespace
	names := make([]string, len(all))
	for i, h := range all {
		names[i] = h.Address.WithZone("").String()
		if h.Of != "" {
			names[i] += " (" + text.Clip(h.Of, maxName) + ")"
		}
	}
	return text.List(names, most)
}

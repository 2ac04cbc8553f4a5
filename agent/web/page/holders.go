package page

import (
	"maps"
	"slices"

	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

const (
	maxHolderRows      = 40
	maxAddressesPerRow = 12
)

// holderRow is the virtual addresses of one node.
type holderRow struct {
	Node      string `json:"node"` // empty: no node holds them
	Addresses string `json:"addresses"`
}

// holderRows returns the first rows, and how many are left out. Addresses without a holder come first.
func holderRows(view *clusterview.View) (rows []holderRow, more int) {
	byNode := view.Holders().ByNode()
	nodes := slices.Sorted(maps.Keys(byNode))
	for _, node := range nodes[:min(len(nodes), maxHolderRows)] {
		rows = append(rows, holderRow{Node: text.Clip(node, 253), Addresses: byNode[node].List(maxAddressesPerRow)})
	}
	return rows, len(nodes) - len(rows)
}

package partition

import (
	"fmt"

	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

// maxNames is how many nodes of each kind a result lists by name.
const maxNames = 8

// Result returns the result of the check "mesh" for a partition.
func Result(p clusterview.Partition) health.Result {
	known := len(p.Reached) + len(p.OtherSide) + len(p.Down)
	r := health.Result{
		Subject: "partition",
		Evidence: health.Evidence{
			Value:     float64(len(p.Reached)),
			Threshold: float64(known),
			Unit:      "nodes",
		},
	}
	switch {
	case p.Reached == nil:
		r.Status = health.Unknown
		r.Describe("this node has only begun to look for others", "")
	case len(p.OtherSide) > 0:
		r.Status = health.Critical
		r.Describe("the cluster is partitioned", fmt.Sprintf("%d of %d nodes on this side (%s), %d on the other (%s)",
			len(p.Reached), known, text.List(p.Reached, maxNames), len(p.OtherSide), text.List(p.OtherSide, maxNames)))
	case len(p.Down) > 0:
		r.Reason = "not reached, one by one: " + text.List(p.Down, maxNames)
	}
	return r
}

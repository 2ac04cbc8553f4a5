package kubelet

import (
	"slices"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/health"
)

// reconnectTime is how old the lease gets while the kubelet finds out that its connection is dead, and opens another one.
// Its client pings after 30 seconds of silence, and waits 15 seconds for the answer.
const reconnectTime = 55 * time.Second

// hasJustLostAPIAddress reports whether the virtual address of the API has moved away from this node. The kubelet's
// connection had that address at both ends, so no machine resets it.
func (c *checker) hasJustLostAPIAddress(now time.Time) bool {
	if c.env.Members == nil {
		return false
	}
	view := c.env.Members.View()
	return slices.ContainsFunc(view.Holders(), func(h health.Holder) bool {
		isFailover := h.Of == health.APIAddress && h.From == view.Self && len(h.Nodes) == 1
		return isFailover && now.Sub(h.Since).Abs() < reconnectTime
	})
}

package overlay

import (
	"net/netip"
	"slices"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/network/neighbours"
	"github.com/grapevine-mesh/grapevine/internal/network/netpath"
)

const (
	forwardingInterval = 30 * time.Second // between inspections that find nothing
	maxInspectedPods   = 3                // on this node and on others, for each family
)

// inspectForwarding returns what keeps all pods of this node from reaching other nodes, or nil. Without probe pods,
// no probe takes that path.
func (c *checker) inspectForwarding(now time.Time) *netpath.Obstacle {
	if now.Before(c.nextInspection) {
		return nil
	}
	var remote []netip.Addr
	for _, peer := range neighbours.Select(c.env.Node, c.env.Mesh.Peers(), c.settings.Neighbours) {
		if c.env.Probe() != nil && len(peer.Probe) > 0 {
			return nil
		}
		if peer.Settled() && peer.ExpectedDown == "" {
			remote = slices.Concat(remote, peer.Pods, peer.Overlay)
		}
	}
	if len(remote) == 0 {
		return nil
	}
	local := c.pods.Find(c.env.Files)
	for _, isOfFamily := range []func(netip.Addr) bool{netip.Addr.Is4, netip.Addr.Is6} {
		if obstacle := c.findCommonObstacle(selectPods(local, isOfFamily), selectPods(remote, isOfFamily)); obstacle != nil {
			return obstacle
		}
	}
	c.nextInspection = now.Add(forwardingInterval)
	return nil
}

func selectPods(pods []netip.Addr, isOfFamily func(netip.Addr) bool) (selected []netip.Addr) {
	for _, pod := range pods {
		if isOfFamily(pod) && len(selected) < maxInspectedPods {
			selected = append(selected, pod)
		}
	}
	return selected
}

// findCommonObstacle returns nil if any pair of pods has none. Pods may have addresses in further networks, so a missing
// route does not count either.
func (c *checker) findCommonObstacle(local, remote []netip.Addr) (obstacle *netpath.Obstacle) {
	for _, from := range local {
		for _, to := range remote {
			obstacle = c.network.Inspector.BetweenPods(netpath.Flow{Local: from, Remote: to, Protocol: netpath.TCP})
			if obstacle == nil || obstacle.Form == fault.NoRoute {
				return nil
			}
		}
	}
	return obstacle
}

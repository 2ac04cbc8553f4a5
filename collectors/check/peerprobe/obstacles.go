package peerprobe

import (
	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/network/netpath"
)

// findObstacle returns what on this node explains a path that has failed, or nil.
func (n *Network) findObstacle(p *probedPeer, path *probedPath) *netpath.Obstacle {
	flow := netpath.Flow{Local: path.source, Remote: path.addr, Protocol: netpath.UDP, Port: path.port}
	if len(path.burst.Answers) > 0 {
		flow.Protocol = netpath.TCP
	}
	works := len(path.burst.Answers) > 0 && path.tcpErr == nil
	switch {
	case works || p.ExpectedDown != "":
		return nil
	case !n.Overlay:
		return n.Inspector.FromNode(flow)
	case !path.arrivedKnown: // plugins remove the routes to a node that is down
		return nil
	case path.betweenPods:
		return n.Inspector.BetweenPods(flow)
	}
	return n.Inspector.OverPodNetwork(flow, p.Host[0])
}

// obstacle returns the first one of the paths to a peer, or nil.
func (p *probedPeer) obstacle() *netpath.Obstacle {
	for _, path := range p.paths {
		if path.obstacle != nil {
			return path.obstacle
		}
	}
	return nil
}

var summaries = map[fault.Form]string{
	fault.Firewall:     "is blocked by the node's firewall",
	fault.NoForwarding: "is not forwarded",
	fault.NoRoute:      "has no routes to other nodes",
	fault.Blackhole:    "is blocked by the node's routing",
	"":                 "has lost its address",
}

// ReportObstacle adds the finding that something on this node stops the packets of the pod network.
func ReportObstacle(own *check.Subject, obstacle *netpath.Obstacle) {
	finding := own.Critical("%s: %s", summaries[obstacle.Form], obstacle.Text).Is(obstacle.Form).RulesOut(fault.HostNetwork)
	for blank, name := range obstacle.Names {
		finding.Fills(blank, name)
	}
}

package peerprobe

import (
	"context"
	"errors"
	"maps"
	"net/netip"
	"slices"
	"syscall"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/network/neighbours"
	"github.com/grapevine-mesh/grapevine/internal/network/probepod"
)

func (p *probedPath) isSilent() bool { return len(p.burst.Answers) == 0 && p.tcpErr != nil }

func (p *probedPath) isFlawless() bool { return p.loss == 0 && p.tcpErr == nil }

func (p *probedPath) isRefused() bool {
	return p.burst.Refused() || errors.Is(p.tcpErr, syscall.ECONNREFUSED)
}

// isAllowed reports whether a path shows that network policies let the probe pods talk. They all have the same labels,
// and a policy never drops only the responses.
func (p *probedPath) isAllowed() bool {
	hasArrived := !p.isSilent() || p.arrived > 0
	return p.betweenPods && hasArrived
}

func (p *probedPath) isUnexplained() bool { return p.betweenPods && p.obstacle == nil }

// formOf returns the form of a loss on a path.
func (n *Network) formOf(path *probedPath) fault.Form {
	if path.betweenPods {
		return n.formBetweenPods()
	}
	return ""
}

func (n *Network) formBetweenPods() fault.Form {
	if n.silence == lostBetweenNodes {
		return fault.BetweenNodes
	}
	return fault.SilentToPods
}

// removePaths removes results that say nothing about the network. They are neither judged nor exported.
func removePaths(peers []*probedPeer, isMeaningless func(*probedPeer, *probedPath) bool) {
	for _, p := range peers {
		p.paths = slices.DeleteFunc(slices.Clone(p.paths), func(path *probedPath) bool { return isMeaningless(p, path) })
	}
}

func anyPath(peers []*probedPeer, matches func(*probedPath) bool) bool {
	return slices.ContainsFunc(peers, func(p *probedPeer) bool { return slices.ContainsFunc(p.paths, matches) })
}

// isWithdrawn reports whether a path has lost packets to a probe pod that has ended meanwhile.
func isWithdrawn(mesh check.Mesh, p *probedPeer, path *probedPath) bool {
	if path.isFlawless() {
		return false
	}
	return !slices.ContainsFunc(mesh.Peers(), func(now neighbours.Peer) bool {
		return now.Name == p.Name && slices.Contains(now.Probe, path.addr)
	})
}

// rolloutTime is how long a node may be without its probe pod when that is replaced.
const rolloutTime = 10 * time.Minute

// removeProtected removes the addresses of nodes that lose packets, if pods do better over the same path: a firewall
// protects the node's own ports from the pod network.
func (n *Network) removeProtected(peers []*probedPeer, now time.Time) {
	if n.protected == nil {
		n.protected = make(map[netip.Addr]time.Time)
	}
	maps.DeleteFunc(n.protected, func(_ netip.Addr, seen time.Time) bool { return now.Sub(seen) > rolloutTime })
	removePaths(peers, func(p *probedPeer, path *probedPath) bool {
		if path.betweenPods || path.isFlawless() {
			delete(n.protected, path.addr)
			return false
		}
		i := slices.IndexFunc(p.paths, func(other *probedPath) bool { return other.betweenPods && other.addr.Is4() == path.addr.Is4() })
		if i < 0 {
			_, wasProtected := n.protected[path.addr]
			return wasProtected || path.podResponds
		}
		ofPods := p.paths[i]
		onlyPodsRespond := path.isSilent() && !ofPods.isSilent()
		if !onlyPodsRespond && !ofPods.isFlawless() {
			return path.podResponds
		}
		n.protected[path.addr] = now
		return true
	})
}

// judgeProbePod removes paths between probe pods whose failure proves nothing, and reports if none is left.
func (n *Network) judgeProbePod(r *check.Report, own *check.Subject, peers []*probedPeer) {
	isBetweenPods := func(path *probedPath) bool { return path.betweenPods }
	// The port is closed while the agent or the probe pod of the peer restarts.
	removePaths(peers, func(_ *probedPeer, path *probedPath) bool { return path.isUnexplained() && path.isRefused() })

	why := "no probe pod"
	isAllowed := n.silence == lostBetweenNodes || anyPath(peers, (*probedPath).isAllowed)
	if !isAllowed && anyPath(peers, (*probedPath).isUnexplained) {
		why = "no probe pod responds"
		peerIsUp := isolatedAddress(peers).IsValid()
		removePaths(peers, func(_ *probedPeer, path *probedPath) bool { return path.isUnexplained() })
		if peerIsUp && !anyPath(peers, (*probedPath).isSilent) {
			own.Unknown("cannot be tested: its probe pod reaches no other, because of a fault or a cluster-wide network policy").Is(fault.SilentToPods)
		}
	}
	if len(peers) > 0 && !anyPath(peers, isBetweenPods) {
		r.Fact(health.Untested, "pod network", why)
	}
}

// SilenceStatus returns the status for a server that answers the node, but not its probe pod. That is a fault only if
// the pod reaches other probe pods: otherwise a network policy may isolate it.
func SilenceStatus(ctx context.Context, env *check.Env) health.Status {
	pod := env.Probe()
	if pod == nil || env.Mesh == nil {
		return health.Unknown
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	var others []netip.Addr
	for _, peer := range neighbours.Select(env.Node, env.Mesh.Peers(), DefaultProbing.Neighbours) {
		others = append(others, peer.Probe...)
	}
	answered := check.Map(others, func(addr netip.Addr) bool {
		_, err := env.ProberIn(pod).Get(ctx, netip.AddrPortFrom(addr, probepod.Port))
		return err == nil
	})
	if slices.Contains(answered, true) {
		return health.Critical
	}
	return health.Unknown
}

package peerprobe

import (
	"net/netip"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/network/netpath"
	"github.com/grapevine-mesh/grapevine/internal/network/probepod"
)

// explanation says why a probe pod reaches no other.
type explanation int

const (
	mayBePolicy      explanation = iota // the packets are dropped on a node, or it cannot be told where
	notYetKnown                         // they are being watched
	lostBetweenNodes                    // they leave the nodes, and do not arrive
)

const (
	minWatchedRuns = 2 // in which the probes of other nodes would have arrived
	maxWatchedRuns = 5 // in which other nodes would have told that their packets leave
	// watchPause is the time between two watches under a policy, which may last for ever.
	watchPause = 2 * time.Minute
)

// isolation tells a failed network from a network policy. A policy for egress keeps the probes from leaving this node.
// One for ingress lets those of other nodes arrive here, and drops them then.
type isolation struct {
	watch     *netpath.Watch // nil while nothing is watched
	runs      int            // that the watch has seen
	nextWatch time.Time
	haveLeft  bool // the probes that were last watched
}

// explain is called in each run. pod is the address of the probe pod if that reaches no other, and otherwise zero.
func (i *isolation) explain(r *check.Report, env *check.Env, pod netip.Addr) explanation {
	if !pod.IsValid() {
		i.reset()
		return mayBePolicy
	}
	found := i.follow(env, pod, r.Now())
	if i.haveLeft {
		r.Fact(health.ProbesLeave, "", "true")
	}
	return found
}

func (i *isolation) follow(env *check.Env, pod netip.Addr, now time.Time) explanation {
	if i.watch == nil {
		return i.start(pod, now)
	}
	i.runs++
	left, arrived := i.watch.Seen()
	i.haveLeft = left
	switch {
	case arrived || !left:
		i.watch.Close()
		*i = isolation{nextWatch: now.Add(watchPause), haveLeft: left}
	case i.runs >= minWatchedRuns && env.OthersWith(health.ProbesLeave, "") > 0: // otherwise only this node may ignore a policy
		return lostBetweenNodes
	case i.runs < maxWatchedRuns:
		return notYetKnown
	}
	return mayBePolicy
}

func (i *isolation) start(pod netip.Addr, now time.Time) explanation {
	if now.Before(i.nextWatch) {
		return mayBePolicy
	}
	watch, err := netpath.WatchPod(pod, probepod.Port)
	if err != nil { // the agent may lack the capability
		return mayBePolicy
	}
	i.watch = watch
	return notYetKnown
}

func (i *isolation) reset() {
	if i.watch != nil {
		i.watch.Close()
	}
	*i = isolation{}
}

// Close ends what the checks of the pod network keep open.
func (n *Network) Close() { n.isolation.reset() }

// isolatedAddress returns the address of the probe pod if it reaches no other, although their agents answer. Otherwise
// it returns zero.
func isolatedAddress(peers []*probedPeer) netip.Addr {
	if anyPath(peers, (*probedPath).isAllowed) {
		return netip.Addr{}
	}
	for _, p := range peers {
		for _, path := range p.paths {
			if path.isUnexplained() && path.arrivedKnown && !path.isRefused() {
				return path.source
			}
		}
	}
	return netip.Addr{}
}

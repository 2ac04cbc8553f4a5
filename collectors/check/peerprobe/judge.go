package peerprobe

import (
	"cmp"
	"errors"
	"fmt"
	"syscall"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/network/netpath"
	"github.com/grapevine-mesh/grapevine/internal/network/probe"
)

// reachability is the result for a peer or one of its addresses. The worst is the highest.
type reachability int

const (
	reached reachability = iota
	unknown              // it cannot be tested, or something else explains the result
	lost                 // the network does not carry packets
)

// judge reports a result for each peer and one for this node, which it returns. If most peers are
// lost, the cause is probably on this node.
func (n *Network) judge(r *check.Report, node string, peers []*probedPeer) *check.Subject {
	own := r.About(node, n.Name+" of "+text.Clip(node, 100)).Of(n.Fault)
	if n.Overlay {
		n.judgeProbePod(r, own, peers)
	}
	reachedPeers := 0
	var lostPeers []*check.Subject
	var obstacle *netpath.Obstacle
	for _, p := range peers {
		subject, result := n.judgePeer(r, node, p)
		switch result {
		case reached:
			reachedPeers++
		case lost:
			lostPeers = append(lostPeers, subject)
			obstacle = cmp.Or(obstacle, p.obstacle())
		}
	}
	mostAreLost := len(lostPeers) > 1 && len(lostPeers) > reachedPeers
	// A single missing route may be the fault of the node that should have announced it.
	blocksAll := n.Overlay && reachedPeers == 0 && obstacle != nil && obstacle.Form != fault.NoRoute
	if !mostAreLost && !blocksAll {
		return own
	}
	details := "look for the cause on " + node + " first"
	if obstacle != nil && n.Overlay {
		ReportObstacle(own, obstacle)
		details = ""
	} else if obstacle != nil {
		details = obstacle.Text
	} else if n.silence == lostBetweenNodes {
		details = "the packets of its probe pod leave the node, and those of other probe pods do not arrive"
	}
	finding := own.Critical("reaches %d of %d nodes: %s", reachedPeers, reachedPeers+len(lostPeers), details)
	if !anyPath(peers, func(path *probedPath) bool { return !path.betweenPods && len(path.burst.Answers) == 0 }) {
		finding.Is(n.formBetweenPods())
	}
	for _, subject := range lostPeers {
		subject.Excuse("%s does not reach most other nodes either", node).Blames(n.Fault.Name, node)
	}
	return own
}

// judgePeer returns a nil subject if no path to the peer was tested.
func (n *Network) judgePeer(r *check.Report, node string, p *probedPeer) (*check.Subject, reachability) {
	if len(p.paths) == 0 {
		if n.silence == notYetKnown { // a loss that spreads to all nodes is no recovery
			r.Unchanged(p.Name)
		}
		return nil, unknown
	}
	subject := r.About(p.Name, n.Name+" to "+text.Clip(p.Name, 100)).Of(n.Fault)
	result := reached
	var loss float64
	var roundTrip time.Duration
	for _, path := range p.paths {
		repeatsNode := path.betweenPods && result != reached && path.isSilent()
		if !repeatsNode {
			result = max(result, n.judgePath(subject, node, p, path))
		}
		loss = max(loss, path.loss)
		roundTrip = max(roundTrip, path.roundTrip)
	}
	n.Metrics.loss.Set(r, loss, p.Name)
	if roundTrip > 0 {
		n.Metrics.roundTrip.Set(r, roundTrip.Seconds(), p.Name)
	}
	if obstacle := p.obstacle(); obstacle != nil && result == lost {
		subject.Critical("on %s, %s", node, obstacle.Text)
	}
	if result != reached && p.ExpectedDown != "" {
		result = unknown
		subject.Excuse("%s is %s", p.Name, text.Clip(p.ExpectedDown, 60))
	}
	return subject, result
}

// judgePath judges what the probes to one address have found.
func (n *Network) judgePath(subject *check.Subject, node string, p *probedPeer, path *probedPath) reachability {
	switch {
	case path.betweenPods && path.obstacle != nil:
		subject.Critical("does not carry the packets of pods: from %s to %s", path.source, path.addr).RulesOut(fault.HostNetwork)
		return lost
	case len(path.burst.Answers) > 0:
		n.judgeAnswers(subject, p, path)
		return reached
	case path.wrongNode != "":
		subject.Unknown("cannot be tested: %s has the address of %s, too", text.Clip(path.wrongNode, 100), p.Name).Blames(fault.HostNetwork, p.Name)
		return unknown
	case path.isRefused():
		subject.Unknown("cannot be tested: nothing listens on its echo port %d at %s", path.port, path.addr).Blames(fault.Agent, p.Name)
		return unknown
	case path.respondsLate:
		subject.Unknown("cannot be tested: %s responds too late", path.addr)
		return unknown
	case errors.Is(path.sendErr, syscall.EMFILE) || errors.Is(path.sendErr, syscall.ENFILE):
		subject.Unknown("cannot be tested: %s", probe.Cause(path.sendErr, 0))
		return unknown
	case path.sendErr != nil:
		subject.Critical("cannot be used: sending to %s: %s", path.addr, probe.Cause(path.sendErr, 0))
		return lost
	case path.arrivedKnown:
		n.judgeLoss(subject, p, path)
		return lost
	case path.tcpErr == nil:
		subject.Warning("carries TCP, but not UDP: no response from %s, allow UDP port %d in firewalls", path.addr, path.port)
		return unknown
	case path.isAccepting: // the kernel does that even if the agent hangs
		subject.Unknown("cannot be tested: the agent at %s accepts connections, and does not answer", path.addr).Blames(fault.Agent, p.Name)
		return unknown
	case n.Overlay:
		subject.Unknown("cannot be tested: %s does not respond over the host network either", p.Name).Blames(fault.HostNetwork, p.Name)
		return unknown
	case path.otherPortOpen:
		subject.Unknown("cannot be tested: port %d of %s does not respond, another one does. Allow it in firewalls, TCP and UDP", path.port, path.addr)
		return unknown
	case subject.HasFindings(): // the sentence has begun with another address of the same peer
		subject.Critical("does not reach %s: no response from port %d", path.addr, path.port)
		return lost
	}
	subject.Called(node).Critical("cannot reach %s: no response from %s, port %d", text.Clip(p.Name, 100), path.addr, path.port)
	return lost
}

// judgeAnswers judges an address that has responded to at least one packet.
func (n *Network) judgeAnswers(subject *check.Subject, p *probedPeer, path *probedPath) {
	n.judgeLoss(subject, p, path)
	subject.Took(path.roundTrip, n.Thresholds.RoundTrip, "takes %s for a round trip: median of %d packets to %s", len(path.burst.Answers), path.addr)
	if path.tcpErr != nil && !path.otherPortOpen {
		subject.Critical("carries UDP, but not TCP: %s, port %d: %s", path.addr, path.port, probe.Cause(path.tcpErr, n.AnswerTimeout)).Is(n.formOf(path))
	}
	if other := path.burst.Answers[0].Node; other != p.Name {
		subject.Warning("leads to another node: %s has the address %s, too", text.Clip(other, 100), path.addr).
			Is(fault.SameAddress).
			Blames(fault.Any, text.Clip(other, 100)).
			Breaks(fault.Silent, fault.HostNetwork, fault.Split).
			RulesOut(fault.Silent)
	}
}

func (n *Network) judgeLoss(subject *check.Subject, p *probedPeer, path *probedPath) {
	sent := path.burst.Sent
	answers := len(path.burst.Answers)
	details := fmt.Sprintf("%d of %d to %s", sent-answers, sent, path.addr)
	if path.arrivedKnown {
		details += fmt.Sprintf(", %d on the way there and %d on the way back", sent-path.arrived, path.arrived-answers)
	}
	if !n.Overlay || !path.arrivedKnown {
		subject.Limit(path.loss, n.Thresholds.Loss, "loses %s of the packets: %s", details)
		return
	}
	if path.hostLoss >= path.loss/2 {
		subject.Limit(path.loss, n.Thresholds.Loss, "loses %s of the packets: %s; the host network loses packets, too", details).Blames(fault.HostNetwork, p.Name)
		return
	}
	subject.Limit(path.loss, n.Thresholds.Loss, "loses %s of the packets: %s, but %s answers over the host network", details, p.Name).
		Is(n.formOf(path)).RulesOut(fault.HostNetwork)
}

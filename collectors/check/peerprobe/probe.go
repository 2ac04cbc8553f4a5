package peerprobe

import (
	"context"
	"net/netip"
	"slices"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/network/echo"
	"github.com/grapevine-mesh/grapevine/internal/network/neighbours"
	"github.com/grapevine-mesh/grapevine/internal/network/netpath"
)

// probedPeer is a neighbour with the results of the probes to it.
type probedPeer struct {
	neighbours.Peer
	paths []*probedPath
}

// probedPath is one address of a peer with the results of the probes to it.
type probedPath struct {
	source      netip.Addr // zero: the kernel chooses it
	addr        netip.Addr
	port        uint16 // of the echo responder
	betweenPods bool   // both addresses are those of probe pods

	burst     echo.Burst
	sendErr   error         // why this node could not send packets
	loss      float64       // ratio of packets without a response
	roundTrip time.Duration // median; 0 without responses
	tcpErr    error         // why the echo port does not respond over TCP; nil if it does

	// What follows is only known if packets were lost or TCP failed.
	arrived       int     // number of requests that have reached the peer
	arrivedKnown  bool    // whether the peer could be asked for it
	respondsLate  bool    // the peer responds at this address, though not to the burst
	otherPortOpen bool    // another TCP port at this address responds
	isAccepting   bool    // the echo port accepts TCP connections, though it may not answer
	wrongNode     string  // that answers at the peer's address; empty: none does
	hostLoss      float64 // ratio of packets without a response over the host network; only for the pod network
	podResponds   bool    // some pod of the peer responds over the same route

	obstacle *netpath.Obstacle // on this node; nil if none is known
}

// probePath sends a burst of packets, and also tries TCP. If anything is lost, it finds out where.
func (n *Network) probePath(ctx context.Context, prober echo.Prober, neighbour neighbours.Peer, path *probedPath) {
	echoPort := netip.AddrPortFrom(path.addr, path.port)
	sending, cancel := context.WithTimeout(ctx, time.Duration(n.Packets)*neighbours.TrainInterval+n.AnswerTimeout)
	defer cancel()
	var probes check.Parallel
	probes.Go(func() { _, path.tcpErr = prober.Get(sending, echoPort) })
	probes.Go(func() {
		path.burst, path.sendErr = prober.Burst(sending, echoPort, n.Packets, neighbours.TrainInterval)
	})
	probes.Wait()
	path.evaluateBurst()
	if path.loss > 0 || path.tcpErr != nil {
		n.locateLoss(ctx, prober, neighbour, path)
	}
}

// lossOf returns the ratio of packets without a response: 2 of 10 are 0.2, and not a little less.
func lossOf(burst *echo.Burst) float64 {
	sent := max(1, burst.Sent)
	return float64(sent-len(burst.Answers)) / float64(sent)
}

func (p *probedPath) evaluateBurst() {
	answers := len(p.burst.Answers)
	p.loss = lossOf(&p.burst)
	if answers == 0 {
		return
	}
	var roundTrips []time.Duration
	for _, answer := range p.burst.Answers {
		roundTrips = append(roundTrips, answer.RTT)
	}
	slices.Sort(roundTrips)
	p.roundTrip = roundTrips[answers/2]
}

// locateLoss asks the peer how many requests have arrived, over this path and over the host network,
// and whether another of its ports responds.
func (n *Network) locateLoss(ctx context.Context, prober echo.Prober, neighbour neighbours.Peer, path *probedPath) {
	ctx, cancel := context.WithTimeout(ctx, n.AnswerTimeout/2)
	defer cancel()
	hostProber := prober
	hostProber.From = nil
	hostProber.Network = nil
	var countOverPath, countOverHost int
	var nodeOverHost string
	var errOverPath, errOverHost error
	var probes check.Parallel
	probes.Go(func() {
		path.otherPortOpen = prober.Alive(ctx, netip.AddrPortFrom(path.addr, neighbour.Gossip))
	})
	probes.Go(func() {
		path.isAccepting = prober.Alive(ctx, netip.AddrPortFrom(path.addr, path.port))
	})
	probes.Go(func() {
		countOverPath, _, errOverPath = prober.CountArrived(ctx, netip.AddrPortFrom(path.addr, path.port), path.burst.Session)
	})
	probes.Go(func() {
		countOverHost, nodeOverHost, errOverHost = hostProber.CountArrived(ctx, netip.AddrPortFrom(neighbour.Host[0], neighbour.Port), path.burst.Session)
	})
	if n.Overlay && !path.betweenPods && path.isSilent() {
		probes.Go(func() {
			path.podResponds = anyPodResponds(ctx, prober, slices.Concat(neighbour.Pods, neighbour.Probe), path.addr)
		})
	}
	if n.Overlay {
		probes.Go(func() {
			burst, err := hostProber.Burst(ctx, netip.AddrPortFrom(neighbour.Host[0], neighbour.Port), n.Packets, neighbours.TrainInterval)
			if err == nil && burst.Sent > 0 {
				path.hostLoss = lossOf(&burst)
			}
		})
	}
	probes.Wait()
	if errOverHost == nil && nodeOverHost != neighbour.Name {
		path.wrongNode = nodeOverHost // which knows nothing of this burst
		return
	}
	path.respondsLate = errOverPath == nil
	path.arrivedKnown = errOverPath == nil || errOverHost == nil
	if path.arrivedKnown {
		path.arrived = max(countOverPath, countOverHost, len(path.burst.Answers)) // a request that fails counts 0
	}
}

// anyPodResponds asks only pods whose packets take the same route as those to their node.
func anyPodResponds(ctx context.Context, prober echo.Prober, pods []netip.Addr, node netip.Addr) bool {
	pods = slices.DeleteFunc(pods, func(pod netip.Addr) bool { return !netpath.SameRoute(pod, node) })
	return len(neighbours.Responding(ctx, prober, pods)) > 0
}

// Package peerprobe probes other nodes over one network, for the checks of the nodes' own network
// and of the pod network.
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
	"github.com/grapevine-mesh/grapevine/internal/network/probepod"
)

// Network is one of the networks between nodes.
type Network struct {
	Name       string       // "pod network"
	Fault      *check.Fault // reported if the network loses packets
	Overlay    bool         // whether the host network carries its packets
	Metrics    Metrics
	Thresholds Thresholds
	neighbours.Probing

	SourceAddrs []netip.Addr // of this node in the pod network, at most one of each family
	Inspector   netpath.Inspector

	protected map[netip.Addr]time.Time // when an address of a node last did worse than its probe pod
	isolation isolation
	silence   explanation // of the last run, if its probe pod has reached no other
	podsWork  bool        // see PodsWork
}

// PodsWork reports whether the probe pod has reached another one in the last run.
func (n *Network) PodsWork() bool { return n.podsWork }

// Check probes the neighbours of this node at the same time. It reports a result for each of them
// and one for this node, and returns the latter.
func (n *Network) Check(ctx context.Context, r *check.Report, env *check.Env) *check.Subject {
	prober := env.Prober()
	prober.From = n.SourceAddrs
	pod := env.Probe()
	var peers []*probedPeer
	var probes check.Parallel
	for _, neighbour := range neighbours.Select(env.Node, env.Mesh.Peers(), n.Neighbours) {
		if !neighbour.Settled() {
			continue
		}
		p := &probedPeer{Peer: neighbour, paths: n.pathsTo(neighbour, pod)}
		peers = append(peers, p)
		for _, path := range p.paths {
			from := prober
			if path.betweenPods {
				from = env.ProberIn(pod)
			}
			probes.Go(func() { n.probePath(ctx, from, neighbour, path) })
		}
	}
	probes.Wait()
	removePaths(peers, func(p *probedPeer, path *probedPath) bool {
		if !path.betweenPods {
			return false
		}
		return !pod.Works() || isWithdrawn(env.Mesh, p, path)
	})
	n.podsWork = anyPath(peers, func(path *probedPath) bool { return path.betweenPods && !path.isSilent() })
	n.removeProtected(peers, r.Now())
	for _, p := range peers {
		for _, path := range p.paths {
			path.obstacle = n.findObstacle(p, path)
		}
	}
	n.silence = n.isolation.explain(r, env, isolatedAddress(peers))
	return n.judge(r, env.Node, peers)
}

// pathsTo returns the paths to a peer. In the pod network there are two for each family: between the nodes, and between
// their probe pods. pod may be nil.
func (n *Network) pathsTo(peer neighbours.Peer, pod *probepod.Pod) (paths []*probedPath) {
	if !n.Overlay {
		for _, addr := range peer.Host {
			paths = append(paths, &probedPath{addr: addr, port: peer.Port})
		}
		return paths
	}
	for _, source := range n.SourceAddrs {
		if i := slices.IndexFunc(peer.Overlay, func(addr netip.Addr) bool { return addr.Is4() == source.Is4() }); i >= 0 {
			paths = append(paths, &probedPath{source: source, addr: peer.Overlay[i], port: peer.Port})
		}
	}
	for _, addr := range peer.Probe {
		if source, ok := pod.AddrFor(addr); ok {
			paths = append(paths, &probedPath{source: source, addr: addr, port: probepod.Port, betweenPods: true})
		}
	}
	return paths
}

// Metrics are the metrics of one network.
type Metrics struct{ loss, roundTrip *check.Metric }

// NewMetrics declares the metrics of a network. Their descriptions name it: "the pod network".
func NewMetrics(m *check.Metrics, network string) Metrics {
	return Metrics{
		loss:      m.Gauge("loss_ratio", "Ratio of the last run's packets over "+network+" without a response; for several addresses, the worst.", "peer").Share(),
		roundTrip: m.Gauge("round_trip_seconds", "Median of the round trips over "+network+" in the last run; the slowest address of the peer.", "peer").Share(),
	}
}

// Thresholds apply to what one run measures on the way to one peer.
type Thresholds struct {
	// Loss is the ratio of packets without a response. Two of ten make TCP slow: its rate
	// falls with the square root of the loss (Mathis et al., 1997).
	Loss check.Ratio `yaml:"loss"`
	// RoundTrip is the median. Between the most distant places on earth it is 0.3 s;
	// with 1 s, etcd's default election timeout has passed.
	RoundTrip check.Latency `yaml:"round_trip"`
}

// Defaults of settings.
var (
	DefaultProbing    = neighbours.Probing{Neighbours: 5, Packets: 10, AnswerTimeout: 4 * time.Second} // nodes may be busy
	DefaultThresholds = Thresholds{
		Loss:      check.Ratio{Warning: 0.2, Critical: 0.5},
		RoundTrip: check.Latency{Warning: 400 * time.Millisecond, Critical: time.Second},
	}
)

// Validate returns an error if the probes do not fit into the timeout of a run.
func Validate(p neighbours.Probing, timeout time.Duration) error {
	// A fifth of the timeout is a reserve. After the answer timeout, half of it is needed once more
	// to ask peers how many packets have arrived.
	sending := time.Duration(p.Packets) * neighbours.TrainInterval
	longestAnswerTimeout := (timeout*8/10 - sending) * 2 / 3
	switch {
	case p.Neighbours < 1 || p.Neighbours > 50:
		return check.Invalid("neighbours", "%d is not between 1 and 50", p.Neighbours)
	case p.Packets < 1 || p.Packets > echo.MaxBurst:
		return check.Invalid("packets", "%d is not between 1 and %d", p.Packets, echo.MaxBurst)
	case p.AnswerTimeout <= 0 || p.AnswerTimeout > longestAnswerTimeout:
		return check.Invalid("answer_timeout", "%v is not above 0, or too long for the timeout of %v", p.AnswerTimeout, timeout)
	}
	return nil
}

package peerprobe

import (
	"context"
	"net/netip"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/network/echo"
	"github.com/grapevine-mesh/grapevine/internal/network/neighbours"
)

var (
	nodeAddr = netip.MustParseAddr("192.0.2.1")

	errTimeout = context.DeadlineExceeded
)

func newNetwork(overlay bool) *Network {
	return &Network{
		Name:    "network",
		Fault:   &check.Fault{Name: fault.HostNetwork},
		Overlay: overlay,
		Metrics: NewMetrics(check.MetricsOf("test"), "the network"),
		Thresholds: Thresholds{
			Loss:      check.Ratio{Warning: 0.25, Critical: 0.5},
			RoundTrip: check.Latency{Warning: 400 * time.Millisecond, Critical: time.Second},
		},
		Probing: DefaultProbing,
	}
}

func newPeer(name string, paths ...*probedPath) *probedPeer {
	return &probedPeer{Peer: neighbours.Peer{Name: name, Port: 7998}, paths: paths}
}

// answered returns a path on which 8 packets were sent to node-b, and some answered.
func answered(answers int, roundTrip time.Duration) *probedPath {
	p := &probedPath{source: nodeAddr.Prev(), addr: nodeAddr, port: 7998, burst: echo.Burst{Sent: 8}}
	for range answers {
		p.burst.Answers = append(p.burst.Answers, echo.Answer{Node: "node-b", RTT: roundTrip})
	}
	p.evaluateBurst()
	return p
}

// silent returns a path without any answer, also not over TCP.
func silent(change func(*probedPath)) *probedPath {
	p := answered(0, 0)
	p.tcpErr = errTimeout
	if change != nil {
		change(p)
	}
	return p
}

func judge(t *testing.T, n *Network, peers ...*probedPeer) checktest.Seen {
	t.Helper()
	return checktest.Of(func(_ context.Context, r *check.Report) error {
		n.judge(r, "node-a", peers)
		return nil
	}, time.Minute).Run(t)
}

func TestJudgePath(t *testing.T) {
	const fast = time.Millisecond
	for _, test := range []struct {
		name    string
		overlay bool
		path    *probedPath
		status  health.Status
		reason  string
	}{
		{"all packets answered", false, answered(8, fast), health.OK, ""},
		{"loss below the limit", false, answered(7, fast), health.OK, ""},
		{"loss at the warning limit", false, answered(6, fast), health.Warning, "network to node-b loses 25 % of the packets: 2 of 8 to 192.0.2.1"},
		{"loss below the critical limit", false, answered(5, fast), health.Warning, "loses 38 %"},
		{"loss at the critical limit", false, answered(4, fast), health.Critical, "loses 50 %"},
		{"round trip below the limit", false, answered(8, 399*time.Millisecond), health.OK, ""},
		{"round trip at the warning limit", false, answered(8, 400*time.Millisecond), health.Warning, "takes 0.4 s for a round trip: median of 8 packets to 192.0.2.1"},
		{"round trip at the critical limit", false, answered(8, time.Second), health.Critical, "takes 1 s for a round trip"},
		{"loss on the way there and back", false, func() *probedPath {
			p := answered(4, fast)
			p.arrivedKnown = true
			p.arrived = 5
			return p
		}(), health.Critical, "4 of 8 to 192.0.2.1, 3 on the way there and 1 on the way back"},
		{"loss in the overlay only", true, func() *probedPath {
			p := answered(4, fast)
			p.arrivedKnown = true
			p.arrived = 8
			return p
		}(), health.Critical, "0 on the way there and 4 on the way back, but node-b answers over the host network"},
		{"loss in the host network, too", true, func() *probedPath {
			p := answered(4, fast)
			p.arrivedKnown = true
			p.arrived = 8
			p.hostLoss = 0.25
			return p
		}(), health.Critical, "0 on the way there and 4 on the way back; the host network loses packets, too"},
		{"no TCP", false, func() *probedPath {
			p := answered(8, fast)
			p.tcpErr = errTimeout
			return p
		}(), health.Critical, "carries UDP, but not TCP: 192.0.2.1, port 7998: no answer within 4 s"},
		{"no TCP at the echo port alone", false, func() *probedPath {
			p := answered(8, fast)
			p.tcpErr = errTimeout
			p.otherPortOpen = true
			return p
		}(), health.OK, ""},
		{"address of another node", false, func() *probedPath {
			p := answered(8, fast)
			p.burst.Answers[0].Node = "node-c"
			return p
		}(), health.Warning, "leads to another node: node-c has the address 192.0.2.1, too"},

		{"no response at all", false, silent(nil), health.Critical, "cannot reach node-b: no response from 192.0.2.1, port 7998"},
		{"no response over both networks", true, silent(nil), health.Unknown, "node-b does not respond over the host network either"},
		{"requests arrived", false, silent(func(p *probedPath) { p.arrivedKnown = true }), health.Critical, "loses 100 % of the packets: 8 of 8 to 192.0.2.1, 8 on the way there and 0 on the way back"},
		{"no agent, by UDP", false, silent(func(p *probedPath) { p.burst.Err = syscall.ECONNREFUSED }), health.Unknown, "nothing listens on its echo port 7998 at 192.0.2.1"},
		{"no agent, by TCP", false, silent(func(p *probedPath) { p.tcpErr = syscall.ECONNREFUSED }), health.Unknown, "nothing listens on its echo port"},
		{"agent hangs", false, silent(func(p *probedPath) { p.isAccepting = true; p.otherPortOpen = true }), health.Unknown, "the agent at 192.0.2.1 accepts connections, and does not answer"},
		{"another node has the address", false, silent(func(p *probedPath) { p.wrongNode = "node-c" }), health.Unknown, "cannot be tested: node-c has the address of node-b, too"},
		{"late", false, silent(func(p *probedPath) { p.respondsLate = true }), health.Unknown, "192.0.2.1 responds too late"},
		{"too many open files", false, silent(func(p *probedPath) { p.sendErr = syscall.EMFILE }), health.Unknown, "cannot be tested: too many open files"},
		{"no route", false, silent(func(p *probedPath) { p.sendErr = syscall.ENETUNREACH }), health.Critical, "cannot be used: sending to 192.0.2.1: network is unreachable"},
		{"no UDP", false, silent(func(p *probedPath) { p.tcpErr = nil }), health.Warning, "carries TCP, but not UDP: no response from 192.0.2.1, allow UDP port 7998"},
		{"echo port closed by a firewall", false, silent(func(p *probedPath) { p.otherPortOpen = true }), health.Unknown, "port 7998 of 192.0.2.1 does not respond, another one does"},
	} {
		t.Run(test.name, func(t *testing.T) {
			got := judge(t, newNetwork(test.overlay), newPeer("node-b", test.path))
			got.Expect("node-b", test.status, test.reason)
			got.Has(test.path.loss, "loss_ratio", "node-b")
		})
	}
}

func TestWorstPathCounts(t *testing.T) {
	slow := answered(7, 300*time.Millisecond)
	lossy := answered(6, time.Millisecond)
	got := judge(t, newNetwork(false), newPeer("node-b", lossy, slow))
	got.Has(lossy.loss, "loss_ratio", "node-b")
	got.Has(0.3, "round_trip_seconds", "node-b")
}

func TestCauseOnThisNode(t *testing.T) {
	reachable := func(name string) *probedPeer { return newPeer(name, answered(8, time.Millisecond)) }
	unreachable := func(name string) *probedPeer { return newPeer(name, silent(nil)) }
	for _, test := range []struct {
		name   string
		peers  []*probedPeer
		status health.Status // of this node
		reason string
		peer   health.Status // of the unreachable peers
	}{
		{"the only peer is lost", []*probedPeer{unreachable("b")}, health.OK, "", health.Critical},
		{"half of the peers are lost", []*probedPeer{unreachable("b"), unreachable("c"), reachable("d"), reachable("e")}, health.OK, "", health.Critical},
		{"most peers are lost", []*probedPeer{unreachable("b"), unreachable("c"), reachable("d")}, health.Critical, "reaches 1 of 3 nodes: look for the cause on node-a first", health.Unknown},
	} {
		t.Run(test.name, func(t *testing.T) {
			got := judge(t, newNetwork(false), test.peers...)
			got.Expect("node-a", test.status, test.reason)
			got.Expect("b", test.peer)
		})
	}
}

func TestQuietPeer(t *testing.T) {
	p := newPeer("node-b", silent(nil))
	p.ExpectedDown = "cordoned"
	judge(t, newNetwork(false), p).Expect("node-b", health.Unknown, "node-b is cordoned")
}

func TestProbePods(t *testing.T) {
	works := func() *probedPath { return answered(8, time.Millisecond) }
	fails := func() *probedPath { return silent(func(p *probedPath) { p.arrivedKnown = true }) }
	pod := func(p *probedPath) *probedPath { p.betweenPods = true; return p }
	ipv6 := func(p *probedPath) *probedPath { p.addr = netip.MustParseAddr("fd00::1"); return p }
	noUDP := func() *probedPath { p := fails(); p.tcpErr = nil; return p }
	refuses := silent(func(p *probedPath) { p.tcpErr = syscall.ECONNREFUSED })
	for name, c := range map[string]struct {
		paths     []*probedPath
		own, peer health.Status
		loss      float64
	}{
		"IPv6 fails between pods":       {[]*probedPath{pod(works()), ipv6(pod(fails()))}, health.OK, health.Critical, 1},
		"IPv6 fails between nodes":      {[]*probedPath{ipv6(fails()), pod(works())}, health.OK, health.Critical, 1},
		"the tunnel drops UDP":          {[]*probedPath{noUDP(), pod(noUDP())}, health.OK, health.Critical, 1},
		"only the node gets no UDP":     {[]*probedPath{noUDP(), pod(works())}, health.OK, health.OK, 0},
		"only the node loses packets":   {[]*probedPath{answered(2, time.Millisecond), pod(works())}, health.OK, health.OK, 0},
		"both lose packets":             {[]*probedPath{answered(2, time.Millisecond), pod(answered(7, time.Millisecond))}, health.OK, health.Critical, 0.75},
		"a protected node, a lossy pod": {[]*probedPath{fails(), pod(answered(7, time.Millisecond))}, health.OK, health.OK, 0.125},
		"the tunnel is broken":          {[]*probedPath{fails(), pod(fails())}, health.OK, health.Critical, 1},
		"the node is protected":         {[]*probedPath{fails(), pod(works())}, health.OK, health.OK, 0},
		"the probe pod restarts":        {[]*probedPath{works(), pod(refuses)}, health.OK, health.OK, 0},
		"a policy isolates the pods":    {[]*probedPath{works(), pod(fails())}, health.Unknown, health.OK, 0},
		"only responses are lost":       {[]*probedPath{pod(silent(func(p *probedPath) { p.arrivedKnown = true; p.arrived = 8 }))}, health.OK, health.Critical, 1},
		"the peer is down":              {[]*probedPath{silent(nil), pod(silent(nil))}, health.OK, health.Unknown, 1},
	} {
		t.Run(name, func(t *testing.T) {
			n, peers := newNetwork(true), []*probedPeer{newPeer("node-b", c.paths...)}
			n.removeProtected(peers, time.Now())
			got := judge(t, n, peers...)
			got.Expect("node-a", c.own)
			got.Expect("node-b", c.peer)
			got.Has(c.loss, "loss_ratio", "node-b")
		})
	}
}

func TestReplacedProbePod(t *testing.T) {
	for addr, want := range map[netip.Addr]bool{nodeAddr: false, nodeAddr.Next(): true} {
		mesh := &checktest.Mesh{Others: []neighbours.Peer{{Name: "node-b", Probe: []netip.Addr{addr}}}}
		if got := isWithdrawn(mesh, newPeer("node-b"), silent(nil)); got != want {
			t.Errorf("with the probe pod at %s: %v", addr, got)
		}
	}
}

func TestValidate(t *testing.T) {
	const timeout = 10 * time.Second
	// 10 packets take 0.2 s to send, which leaves 7.8 s, and two thirds of them are 5.2 s.
	valid := neighbours.Probing{Neighbours: 5, Packets: 10, AnswerTimeout: 5200 * time.Millisecond}
	for _, test := range []struct {
		name   string
		change func(*neighbours.Probing)
		key    string // of the invalid setting; empty: all are valid
	}{
		{"longest answer timeout", func(*neighbours.Probing) {}, ""},
		{"answer timeout too long", func(p *neighbours.Probing) { p.AnswerTimeout++ }, "answer_timeout"},
		{"no answer timeout", func(p *neighbours.Probing) { p.AnswerTimeout = 0 }, "answer_timeout"},
		{"one neighbour", func(p *neighbours.Probing) { p.Neighbours = 1 }, ""},
		{"no neighbours", func(p *neighbours.Probing) { p.Neighbours = 0 }, "neighbours"},
		{"50 neighbours", func(p *neighbours.Probing) { p.Neighbours = 50 }, ""},
		{"51 neighbours", func(p *neighbours.Probing) { p.Neighbours = 51 }, "neighbours"},
		{"one packet", func(p *neighbours.Probing) { p.Packets = 1 }, ""},
		{"no packets", func(p *neighbours.Probing) { p.Packets = 0 }, "packets"},
		{"too many packets", func(p *neighbours.Probing) { p.Packets = echo.MaxBurst + 1 }, "packets"},
	} {
		t.Run(test.name, func(t *testing.T) {
			probing := valid
			test.change(&probing)
			err := Validate(probing, timeout)
			switch {
			case test.key == "" && err != nil:
				t.Error(err)
			case test.key != "" && (err == nil || !strings.HasPrefix(err.Error(), test.key+": ")):
				t.Errorf("got the error %v, want one about %s", err, test.key)
			}
		})
	}
}

// The limits are inclusive, so a loss of 2 in 10 has to be 0.2, and not a little less.
func TestLossIsExact(t *testing.T) {
	path := probedPath{burst: echo.Burst{Sent: 10, Answers: make([]echo.Answer, 8)}}
	if path.evaluateBurst(); path.loss != 0.2 {
		t.Errorf("the loss is %v", path.loss)
	}
}

package mtu

import (
	"context"
	"errors"
	"math/rand/v2"
	"net/netip"
	"sync"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/network/echo"
	"github.com/grapevine-mesh/grapevine/internal/network/neighbours"
)

// fakeNetwork loses packets that are larger than a limit.
type fakeNetwork struct {
	there, back int                   // largest sizes that pass
	tcpSizes    []int                 // what TCP sends, at first and after each packet that was too large; the last one remains
	lost        func(packet int) bool // also lost, by number; nil: none

	packets int
}

func (n *fakeNetwork) TCPSize(context.Context, netip.AddrPort) (int, error) {
	if len(n.tcpSizes) == 0 {
		return 0, errors.New("connection refused")
	}
	size := n.tcpSizes[0]
	if len(n.tcpSizes) > 1 {
		n.tcpSizes = n.tcpSizes[1:]
	}
	return size, nil
}

func (n *fakeNetwork) Pass(_ context.Context, _ netip.AddrPort, size int, both bool) bool {
	n.packets++
	if n.lost != nil && n.lost(n.packets) {
		return false
	}
	return size <= n.there && (size <= n.back || !both)
}

func TestPath(t *testing.T) {
	address := netip.MustParseAddrPort("192.0.2.1:7998")
	smallest := echo.Smallest(address.Addr())
	for name, c := range map[string]struct {
		network fakeNetwork
		passed  int // 0: nothing is reported
		text    string
	}{
		"all sizes pass":                 {fakeNetwork{there: 1500, back: 1500, tcpSizes: []int{1500}}, 1500, ""},
		"one byte less passes there":     {fakeNetwork{there: 1499, back: 1500, tcpSizes: []int{1500}}, 1480, "1480 bytes pass to 192.0.2.1, 1500 bytes are lost on the way there, and no router reports it"},
		"one byte less passes back":      {fakeNetwork{there: 1500, back: 1499, tcpSizes: []int{1500}}, 1480, "1500 bytes are lost on the way back"},
		"jumbo frames are lost":          {fakeNetwork{there: 1500, back: 1500, tcpSizes: []int{9000}}, 1500, "1500 bytes pass to 192.0.2.1, 9000 bytes are lost"},
		"only small packets pass":        {fakeNetwork{there: smallest, back: smallest, tcpSizes: []int{1500}}, smallest, "1500 bytes are lost on the way there"},
		"a router reports what it takes": {fakeNetwork{there: 1400, back: 1400, tcpSizes: []int{1500, 1400}}, 1400, ""},
		"a router reports too much":      {fakeNetwork{there: 1400, back: 1400, tcpSizes: []int{1500, 1450}}, 1400, "1400 bytes pass to 192.0.2.1, 1450 bytes are lost"},
		"no connection":                  {fakeNetwork{there: 1500, back: 1500}, 0, ""},
		"no packet passes":               {fakeNetwork{tcpSizes: []int{1500}}, 0, ""},
		"the first two packets are lost": {fakeNetwork{there: 1500, back: 1500, tcpSizes: []int{1500},
			lost: func(packet int) bool { return packet <= 2 }}, 1500, ""},
		"large packets were lost by chance": {fakeNetwork{there: 1500, back: 1500, tcpSizes: []int{1500},
			lost: func(packet int) bool { return packet <= 3 }}, 1500, ""},
		"small packets are lost, too": {fakeNetwork{there: 1400, back: 1400, tcpSizes: []int{1500},
			lost: func(packet int) bool { return packet == 6 }}, 0, ""},
		// Three of 1500 bytes, three small ones, three each of 1480 and 1450, one of 1420, and three of 1500
		// with a small response: confirmation starts with packet 17.
		"the peer goes away": {fakeNetwork{there: 1420, back: 1420, tcpSizes: []int{1500},
			lost: func(packet int) bool { return packet > 19 }}, 0, ""},
		"one of the smaller packets is lost": {fakeNetwork{there: 1420, back: 1420, tcpSizes: []int{1500},
			lost: func(packet int) bool { return packet == 18 }}, 1420, "1420 bytes pass"},
	} {
		t.Run(name, func(t *testing.T) {
			p := &path{peer: "n2", network: "host", address: address, prober: &c.network, answerTimeout: time.Minute}
			got := checktest.Of(func(ctx context.Context, r *check.Report) error {
				p.measure(ctx)
				for _, decisive := range decisivePaths([]*path{p}) {
					decisive.judge(r)
				}
				return nil
			}, time.Minute).Run(t)
			switch {
			case c.passed == 0:
				if len(got.Verdicts)+len(got.Samples) > 0 {
					t.Errorf("reported: %+v", got.Content)
				}
				return
			case c.text == "":
				got.Expect("n2", health.OK)
			default:
				got.Expect("n2", health.Critical, "path to n2 loses large packets: ", c.text)
			}
			got.Has(float64(c.passed), "path_bytes", "n2", "host")
		})
	}
}

// TestLossByChance has paths that lose packets of all sizes.
func TestLossByChance(t *testing.T) {
	const runs = 10_000
	random := rand.New(rand.NewPCG(1, 2)) //nolint:gosec // the same losses in each run of the test
	for _, loss := range []float64{0.1, 0.3, 0.5, 0.7} {
		for range runs {
			network := &fakeNetwork{there: 1500, back: 1500, tcpSizes: []int{1500},
				lost: func(int) bool { return random.Float64() < loss }}
			p := &path{address: netip.MustParseAddrPort("192.0.2.1:7998"), prober: network, answerTimeout: time.Minute}
			p.measure(t.Context())
			if p.passed != 0 && p.passed != p.tcpSize {
				t.Fatalf("with a loss of %v, only %d bytes seem to pass", loss, p.passed)
			}
		}
	}
}

func TestAddresses(t *testing.T) {
	s := Check.Settings().(*settings)
	paths := s.newPaths(neighbours.Peer{
		Name:    "n2",
		Port:    7998,
		Host:    []netip.Addr{netip.MustParseAddr("192.0.2.1"), netip.MustParseAddr("2001:db8::1")},
		Overlay: []netip.Addr{netip.MustParseAddr("10.244.2.0")},
	}, nil)
	want := []struct{ network, address string }{
		{"host", "192.0.2.1:7998"},
		{"host6", "[2001:db8::1]:7998"},
		{"overlay", "10.244.2.0:7998"},
	}
	if len(paths) != len(want) {
		t.Fatalf("%d paths", len(paths))
	}
	for i, p := range paths {
		if p.network != want[i].network || p.address.String() != want[i].address || p.answerTimeout != s.AnswerTimeout {
			t.Errorf("got %+v, want %+v", p, want[i])
		}
	}
}

// TestRun has a peer that can be probed, one that has just joined, and one without a responder.
func TestRun(t *testing.T) {
	mesh := &checktest.Mesh{Key: []byte("key of the test")}
	responder := echo.NewResponder(echo.Config{Node: "n2", Keys: mesh.EchoKeys})
	if err := responder.Listen("127.0.0.1:0"); err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		if err := responder.Run(ctx); err != nil {
			t.Error(err)
		}
	})
	t.Cleanup(func() {
		stop()
		running.Wait()
	})

	port := responder.Addr().Port()
	addrs := []netip.Addr{responder.Addr().Addr()}
	mesh.Others = []neighbours.Peer{
		{Name: "n2", Port: port, Host: addrs},
		{Name: "new", Port: port, Host: addrs, Since: time.Now()},
		{Name: "without a responder", Host: addrs},
	}
	env := checktest.Env()
	env.Mesh = mesh
	got := checktest.Start(t, Check.Settings(), env).Await(t, "n2", health.OK)
	if len(got.Verdicts) != 1 {
		t.Errorf("%+v", got.Verdicts)
	}
}

func TestProbePodsOverruleNodes(t *testing.T) {
	for name, c := range map[string]struct {
		nodes, pods path
		status      health.Status
		passed      float64
	}{
		"only nodes lose large packets": {path{tcpSize: 1450, passed: 1400}, path{tcpSize: 1450, passed: 1450}, health.OK, 1450},
		"only pods lose them":           {path{tcpSize: 1450, passed: 1450}, path{tcpSize: 1500, passed: 1450}, health.Critical, 1450},
		"both lose them":                {path{tcpSize: 1500, passed: 1400}, path{tcpSize: 1450, passed: 1400}, health.Critical, 1400},
		"pods send smaller packets":     {path{tcpSize: 9000, passed: 1500}, path{tcpSize: 1450, passed: 1450}, health.Warning, 1500},
		"pods are not measured":         {path{tcpSize: 1450, passed: 1400}, path{}, health.Critical, 1400},
	} {
		t.Run(name, func(t *testing.T) {
			paths := []*path{&c.nodes, &c.pods}
			for _, p := range paths {
				p.peer = "n2"
				p.network = "overlay"
			}
			got := checktest.Of(func(_ context.Context, r *check.Report) error {
				for _, p := range decisivePaths(paths) {
					p.judge(r)
				}
				return nil
			}, time.Minute).Run(t)
			got.Expect("n2", c.status)
			got.Has(c.passed, "path_bytes", "n2", "overlay")
		})
	}
}

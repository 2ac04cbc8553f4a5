package peerprobe

import (
	"context"
	"net"
	"net/netip"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/network/echo"
	"github.com/grapevine-mesh/grapevine/internal/network/neighbours"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// startResponder runs the responder of a node on a loopback address until the end of the test.
func startResponder(t *testing.T, node string, keys echo.Keys) netip.AddrPort {
	t.Helper()
	responder := echo.NewResponder(echo.Config{Node: node, Keys: keys})
	if err := responder.Listen("127.0.0.1:0"); err != nil {
		t.Fatal(err)
	}
	var running sync.WaitGroup
	running.Go(func() {
		if err := responder.Run(t.Context()); err != nil {
			t.Errorf("responder of %s: %v", node, err)
		}
	})
	t.Cleanup(running.Wait) // the context of the test has ended by then
	return responder.Addr()
}

// One neighbour responds. On another one no agent runs, and a third one has only just joined.
func TestCheck(t *testing.T) {
	mesh := &checktest.Mesh{Key: []byte("0123456789abcdef")}
	running := startResponder(t, "running", mesh.EchoKeys)
	longAgo := time.Now().Add(-time.Hour)
	loopback := []netip.Addr{running.Addr()}
	mesh.Others = []neighbours.Peer{
		{Name: "running", Host: loopback, Port: running.Port(), Gossip: running.Port(), Since: longAgo},
		{Name: "stopped", Host: loopback, Port: 1, Gossip: 1, Since: longAgo},
		{Name: "new", Host: loopback, Port: 1, Gossip: 1, Since: time.Now()},
	}
	env := checktest.Env()
	env.Mesh = mesh
	n := newNetwork(false)
	n.Thresholds = Thresholds{} // the test machine may be busy
	got := checktest.Of(func(ctx context.Context, r *check.Report) error {
		n.Check(ctx, r, env)
		return nil
	}, time.Minute).Run(t)
	got.Expect("running", health.OK)
	got.Has(0, "loss_ratio", "running")
	if roundTrip, _ := got.Value("round_trip_seconds", "running"); roundTrip <= 0 {
		t.Errorf("the round trip took %v s", roundTrip)
	}
	got.Expect("test", health.OK) // this node
	if v := got.Verdict("new"); v.Subject != "" {
		t.Errorf("a new node is not judged yet, got %+v", v)
	}
}

// The kernel accepts connections for an agent that hangs.
func TestHangingAgent(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	address := netip.MustParseAddrPort(listener.Addr().String())
	packets, err := net.ListenPacket("udp", address.String())
	if err != nil {
		t.Fatal(err)
	}
	defer packets.Close()
	env := checktest.Env()
	env.Mesh = &checktest.Mesh{
		Key:    []byte("0123456789abcdef"),
		Others: []neighbours.Peer{{Name: "hanging", Host: []netip.Addr{address.Addr()}, Port: address.Port(), Gossip: address.Port(), Since: time.Now().Add(-time.Hour)}},
	}
	n := newNetwork(false)
	got := checktest.Of(func(ctx context.Context, r *check.Report) error {
		n.Check(ctx, r, env)
		return nil
	}, time.Minute).Run(t)
	v := got.Expect("hanging", health.Unknown, "accepts connections, and does not answer")
	if len(v.Findings) == 0 || v.Findings[0].Blamed[0].Fault != fault.Agent {
		t.Errorf("findings %+v", v.Findings)
	}
}

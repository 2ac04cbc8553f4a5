package hostnetwork

import (
	"context"
	"errors"
	"net/netip"
	"sync"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/network/echo"
	"github.com/grapevine-mesh/grapevine/internal/network/neighbours"
	"github.com/grapevine-mesh/grapevine/test/netsim"
)

func TestMain(m *testing.M) { checktest.Main(m, Check) }

func TestBetweenHosts(t *testing.T) {
	h := netsim.NeedHosts(t, netsim.HostsOptions{Count: 4})
	n1, n2, n3, n4 := h.Host(1), h.Host(2), h.Host(3), h.Host(4)
	checktest.Respond(t, n2)
	checktest.Respond(t, n3)
	stop4 := checktest.Respond(t, n4)
	s := Check.Settings().(*settings)
	s.AnswerTimeout = 2 * time.Second
	s.Thresholds.RoundTrip.Critical = 0 // the machine may be slow, too
	c := checktest.On(t, s, n1, n2, n3, n4)
	c.Mesh.Others[1].Host[0] = n3.Addr6

	got := c.Healthy(t)
	for _, subject := range []string{"n1", "n2", "n3", "n4"} {
		got.Expect(subject, health.OK)
	}
	got.Has(0, "loss_ratio", "n3")

	none := netsim.Link{}
	cut := netsim.Link{Cut: true}
	tcp := func(frame []byte) bool { return len(frame) > 23 && frame[23] == 6 } // the protocol of IPv4
	echoTCP := netsim.TCPTo(7998)
	echoUDP := netsim.UDPTo(7998)
	bothPorts := func(frame []byte) bool { return echoTCP(frame) || echoUDP(frame) }
	for name, link := range map[string]struct {
		there, back netsim.Link // between n1 and n2
		status      health.Status
		words       string
	}{
		"slow": {netsim.Link{Delay: 500 * time.Millisecond}, none, health.Warning, "host network to n2 takes "},
		"half is lost": {none, netsim.Link{Drop: checktest.EverySecondRequest()}, health.Critical,
			"loses 50 % of the packets: 5 of 10 to 10.77.0.2, 0 on the way there and 5 on the way back"},
		"cut":                 {cut, none, health.Critical, "cannot reach n2: no response from 10.77.0.2"},
		"cut on the way back": {none, cut, health.Critical, "cannot reach"},
		"no UDP": {netsim.Link{Drop: echoUDP}, none, health.Warning,
			"carries TCP, but not UDP: no response from 10.77.0.2, allow UDP port 7998"},
		"no TCP": {netsim.Link{Drop: tcp}, none, health.Critical, "carries UDP, but not TCP"},
		"a firewall blocks the TCP port of the probes": {netsim.Link{Drop: echoTCP}, none, health.OK, ""},
		"a firewall blocks both ports": {netsim.Link{Drop: bothPorts}, none, health.Unknown,
			"cannot be tested: port 7998 of 10.77.0.2 does not respond, another one does"},
	} {
		h.Link(1, 2, link.there)
		h.Link(2, 1, link.back)
		c.Until(t, name, func(s checktest.Seen) bool {
			return s.Is("n2", link.status, link.words) && s.Is("n3", health.OK) && s.Is("n1", health.OK)
		})
		h.Heal()
	}

	stop4()
	c.Mesh.Others[1].ExpectedDown = "cordoned"
	c.Mesh.Others[0].Since = time.Now().Add(time.Hour)
	h.Link(1, 3, netsim.Link{Cut: true})
	got = c.Await(t, "n4", health.Unknown, "cannot be tested: nothing listens on its echo port 7998 at 10.77.0.4")
	if v := got.Verdict("n4"); v.Findings[0].Blamed[0].String() != "agent n4" {
		t.Errorf("%+v", v)
	}
	got.Expect("n3", health.Unknown, "cannot reach", "n3 is cordoned")
	if v := got.Verdict("n2"); v.Subject != "" {
		t.Errorf("a node that has just joined is judged: %+v", v)
	}
	h.Heal()

	// This node's own cable: the others are not to blame.
	c.Mesh.Others[1].ExpectedDown = ""
	c.Mesh.Others[0].Since = time.Time{}
	if err := n1.Unplug(); err != nil {
		t.Fatal(err)
	}
	got = c.Await(t, "n1", health.Critical, "host network of n1 reaches 0 of 3 nodes") // the kernel needs a moment
	v := got.Expect("n2", health.Unknown, "cannot reach", "n1 does not reach most other nodes either")
	if v.Findings[1].Blamed[0].String() != "host-network n1" {
		t.Errorf("%+v", v)
	}
}

// TestOnLoopback has peers on 127.0.0.1: n2 responds, and n3 accepts connections and never responds.
func TestOnLoopback(t *testing.T) {
	mesh := &checktest.Mesh{Key: []byte("key of the test")}
	responder := echo.NewResponder(echo.Config{Node: "n2", Keys: mesh.EchoKeys})
	silent := echo.NewResponder(echo.Config{Node: "n3", Keys: mesh.EchoKeys})
	for _, r := range []*echo.Responder{responder, silent} {
		if err := r.Listen("127.0.0.1:0"); err != nil {
			t.Fatal(err)
		}
	}
	t.Cleanup(silent.Close)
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

	for name, r := range map[string]*echo.Responder{"n2": responder, "n3": silent} {
		addr := r.Addr()
		mesh.Others = append(mesh.Others, neighbours.Peer{Name: name, Host: []netip.Addr{addr.Addr()}, Port: addr.Port(), Gossip: addr.Port()})
	}
	env := checktest.Env()
	env.Mesh = mesh
	s := Check.Settings().(*settings)
	s.AnswerTimeout = time.Second
	s.Thresholds.RoundTrip = check.Latency{} // the machine may be slow
	got := checktest.Start(t, s, env).Until(t, "n2 responds and n3 does not", func(s checktest.Seen) bool {
		return s.Is("n2", health.OK) && s.Is("n3", health.Unknown, "host network to n3 cannot be tested: the agent at 127.0.0.1 accepts connections, and does not answer")
	})
	got.Has(0, "loss_ratio", "n2")
	got.Has(1, "loss_ratio", "n3")
}

func TestSettings(t *testing.T) {
	if _, err := Check.Settings().Start(checktest.Env()); !errors.Is(err, check.ErrAbsent) {
		t.Errorf("without a mesh: %v", err)
	}
	s := Check.Settings().(*settings)
	s.AnswerTimeout = s.Timeout
	if err := check.Validate(s); err == nil {
		t.Error("a run that takes longer than its timeout is accepted")
	}
}

package mesh

import (
	"context"
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// listenOnAll makes a node listen on all addresses of its host, as the default flags do.
func listenOnAll(c *Config) {
	c.Bind = ":7996"
	c.Transport = ":7997"
}

// warning returns what a node says about a subject, or "" if that is not a warning.
func (n *testNode) warning(subject string) string {
	for _, r := range n.Results() {
		if r.Subject == subject && r.Status == health.Warning {
			return r.Reason
		}
	}
	return ""
}

// Virtual machines have a first network card that leads to a NAT, with the default route and the
// same address on each. All join the first one by its name, which leads to loopback there. The
// first one learns its address from the others, and advertises it after a new start.
func TestTwoNetworkCards(t *testing.T) {
	simulate(t, listenOnAll, func(t *testing.T, s *simulation) {
		s.natCard = netip.MustParseAddr("192.168.121.15")
		a := s.start("a", func(c *Config) { c.Join = []string{"127.0.1.1"} })
		b := s.start("b")
		s.awaitView(time.Minute, "+a +b", a, b)
		if a.GossipAddr() != "192.168.121.15:7996" || b.GossipAddr() != "10.0.0.2:7996" {
			t.Fatalf("the nodes begin at %s and %s", a.GossipAddr(), b.GossipAddr())
		}
		ctx, cancel := context.WithTimeout(t.Context(), 21*time.Second)
		defer cancel()
		try.Must(t, try.Every(time.Second).Wait(ctx, "a learns its address", func(context.Context) error {
			if !a.Moved() {
				return fmt.Errorf("it is at %s", a.GossipAddr())
			}
			return nil
		}))
		if reason := a.warning(AddressSubject); reason != "" {
			t.Errorf("a says %q, although it can correct that by itself", reason)
		}
		if err := a.leave(); err != nil {
			t.Error(err)
		}
		again := s.startAt(a.host.Addr(), "a", func(c *Config) {
			c.Join = a.cfg.Join
			c.StateFile = a.cfg.StateFile
		})
		time.Sleep(time.Minute)
		s.awaitView(0, "+a +b", again, b)
		view := b.View()
		if n, _ := view.Node("a"); n.Member.Gossip != "10.0.0.1:7996" || again.Moved() || b.Moved() {
			t.Errorf("b knows a at %s; moved: %v, %v", n.Member.Gossip, again.Moved(), b.Moved())
		}
	})
}

// The network between the nodes and its DNS were not up when they started. So both advertise the
// address of the NAT, and neither reaches the other there.
func TestSeedResolvedLate(t *testing.T) {
	simulate(t, listenOnAll, func(t *testing.T, s *simulation) {
		s.natCard = netip.MustParseAddr("192.168.121.15")
		s.hosts = map[string][]netip.Addr{"a.example": {netip.MustParseAddr("10.0.0.1")}}
		s.hostsFrom = time.Now().Add(5 * time.Second)
		a := s.start("a")
		b := s.start("b", func(c *Config) { c.Join = []string{"a.example"} })
		if a.GossipAddr() != b.GossipAddr() {
			t.Fatalf("the nodes begin at %s and %s", a.GossipAddr(), b.GossipAddr())
		}
		time.Sleep(time.Minute)
		if !b.Moved() {
			t.Error("b does not learn its address")
		}
	})
}

// A router translates the address of a node. The node cannot know whether the new one leads to
// it, so it names the flag.
func TestNodeBehindNAT(t *testing.T) {
	simulate(t, listenOnAll, func(t *testing.T, s *simulation) {
		a := s.start("a")
		b := s.start("b", func(c *Config) { c.Advertise = "192.168.36.22" })
		time.Sleep(time.Minute)
		s.awaitView(0, "+a +b", a, b)
		if reason := b.warning(AddressSubject); !strings.Contains(reason, "--mesh.advertise=10.0.0.2") {
			t.Errorf("b says %q", reason)
		}
		if a.warning(AddressSubject) != "" || a.Moved() || b.Moved() {
			t.Errorf("a says %q; moved: %v, %v", a.warning(AddressSubject), a.Moved(), b.Moved())
		}
	})
}

// All machines have the host name of the image that they were made from. Each one says so,
// until the others have names of their own.
func TestAllNodesHaveTheSameName(t *testing.T) {
	simulate(t, nil, func(t *testing.T, s *simulation) {
		for range 3 {
			s.start("localhost")
		}
		time.Sleep(time.Minute)
		for _, n := range s.nodes {
			reason := n.warning("name")
			if !strings.Contains(reason, "agents are called localhost") || !strings.Contains(reason, n.GossipAddr()) {
				t.Errorf("%s says %q", n.GossipAddr(), reason)
			}
		}
		s.nodes[1].crash()
		s.nodes[2].crash()
		s.start("b")
		time.Sleep(time.Minute)
		if reason := s.nodes[0].warning("name"); reason != "" {
			t.Errorf("with one localhost left: %q", reason)
		}
	})
}

package mtu

import (
	"encoding/binary"
	"errors"
	"net/netip"
	"os"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/test/netsim"
	"github.com/grapevine-mesh/grapevine/test/try"
)

func TestMain(m *testing.M) { checktest.Main(m, Check) }

func quickSettings() *settings {
	s := Check.Settings().(*settings)
	s.AnswerTimeout = 200 * time.Millisecond
	return s
}

func TestBetweenHosts(t *testing.T) {
	h := netsim.NeedHosts(t, netsim.HostsOptions{Count: 3, Overlay: true})
	n1, n2, n3 := h.Host(1), h.Host(2), h.Host(3)
	checktest.Respond(t, n2)
	stop3 := checktest.Respond(t, n3)
	c := checktest.On(t, quickSettings(), n1, n2, n3)
	c.Mesh.Others[0].Host = append(c.Mesh.Others[0].Host, n2.Addr6)
	expect := func(status health.Status, host, host6, overlay float64, words ...string) {
		t.Helper()
		got := c.Until(t, "all paths are measured", func(s checktest.Seen) bool { // on a busy machine packets are late
			for network, want := range map[string]float64{"host": host, "host6": host6, "overlay": overlay} {
				if size, _ := s.Value("path_bytes", "n2", network); size != want {
					return false
				}
			}
			return len(s.Samples) == 5 && s.Is("n2", status, words...)
		})
		got.Expect("n3", health.OK)
	}
	expect(health.OK, 1500, 1500, 1450)

	h.Link(1, 2, netsim.Link{MTU: 1450}) // the tunnel adds 50 bytes
	expect(health.Critical, 1450, 1450, 1400, "path to n2 loses large packets", "1450 bytes pass to 10.77.0.2, 1500 bytes are lost on the way there",
		"1400 bytes pass to 10.244.2.0, 1450 bytes are lost on the way there")
	h.Heal()
	h.Link(2, 1, netsim.Link{MTU: 1450})
	expect(health.Critical, 1450, 1450, 1400, "1500 bytes are lost on the way back")
	h.Heal()
	expect(health.OK, 1500, 1500, 1450)

	// A node with jumbo frames, and a router that tells TCP to send smaller segments.
	try.Must(t, n1.IP("link", "set", "eth0", "mtu", "9000"))
	expect(health.OK, 1500, 1500, 1450)
	try.Must(t, n1.IP("link", "set", "eth0", "mtu", "1500"),
		n1.IP("route", "add", n2.Addr.String(), "dev", "eth0", "advmss", "1360"),
		n2.IP("route", "add", n1.Addr.String(), "dev", "eth0", "advmss", "1360"))
	h.Link(1, 2, netsim.Link{MTU: 1450})
	c.Until(t, "1400 bytes pass", func(s checktest.Seen) bool {
		size, _ := s.Value("path_bytes", "n2", "host")
		return size == 1400
	})
	h.Heal()

	// Loss has nothing to do with the size.
	h.Link(1, 2, netsim.Link{Loss: 0.2})
	h.Link(2, 1, netsim.Link{Loss: 0.2})
	for range 5 {
		if got := c.Run(t).Verdict("n2"); got.Status == health.Critical {
			t.Errorf("loss: %+v", got)
		}
	}
	// Other checks report a node to which nothing passes.
	h.Link(1, 2, netsim.Link{Cut: true})
	stop3()
	if got := c.Run(t); len(got.Verdicts) > 0 {
		t.Errorf("%+v", got.Verdicts)
	}
}

// TestThroughARouter has a node that reaches n3 through n2, a router with a smaller MTU.
func TestThroughARouter(t *testing.T) {
	h := netsim.NeedHosts(t, netsim.HostsOptions{Count: 3})
	n1, n2, n3 := h.Host(1), h.Host(2), h.Host(3)
	checktest.Respond(t, n3)
	try.Must(t, n2.Do(func() (err error) {
		for name, value := range map[string]string{
			"ipv4/ip_forward": "1", "ipv6/conf/all/forwarding": "1", "ipv4/conf/all/send_redirects": "0", "ipv4/conf/eth0/send_redirects": "0",
		} {
			err = errors.Join(err, os.WriteFile("/proc/sys/net/"+name, []byte(value), 0))
		}
		return err
	}))
	try.Must(t, n1.IP("route", "add", n3.Addr.String(), "via", n2.Addr.String()),
		n1.IP("route", "add", n3.Addr6.String(), "via", n2.Addr6.String()),
		n2.IP("link", "set", "eth0", "mtu", "1400"))
	c := checktest.On(t, quickSettings(), n1, n3)
	c.Mesh.Others[0].Host = []netip.Addr{n3.Addr, n3.Addr6}
	expect := func(status health.Status, words ...string) {
		t.Helper()
		got := c.Until(t, "both paths are measured", func(s checktest.Seen) bool {
			return len(s.Samples) == 2 && s.Is("n3", status, words...)
		})
		got.Has(1400, "path_bytes", "n3", "host")
		got.Has(1400, "path_bytes", "n3", "host6")
	}
	expect(health.OK) // the router reports its MTU

	try.Must(t, n1.IP("route", "flush", "cache"), n1.IP("-6", "route", "flush", "cache"))
	h.Link(2, 1, netsim.Link{Drop: reportsLargePacket})
	expect(health.Critical, "1400 bytes pass to 10.77.0.3, 1500 bytes are lost on the way there, and no router reports it")
	h.Heal()

	// A smaller MTU of the peer itself does no harm.
	try.Must(t, n1.IP("route", "del", n3.Addr.String()),
		n1.IP("route", "del", n3.Addr6.String()),
		n3.IP("link", "set", "eth0", "mtu", "1400"))
	c.Await(t, "n3", health.OK)
}

// reportsLargePacket recognizes the frames with which a router reports that a packet is larger than
// its MTU: ICMP "fragmentation needed" and ICMPv6 "packet too big".
func reportsLargePacket(frame []byte) bool {
	const (
		ethernetHeader = 14
		ipv4Header     = 20
		ipv6Header     = 40
	)
	if len(frame) < ethernetHeader+ipv6Header+8 {
		return false
	}
	packet := frame[ethernetHeader:]
	if binary.BigEndian.Uint16(frame[12:]) == 0x0800 { // IPv4
		protocol := packet[9]
		icmp := packet[ipv4Header:]
		return protocol == 1 && icmp[0] == 3 && icmp[1] == 4
	}
	nextHeader := packet[6]
	icmp := packet[ipv6Header:]
	return nextHeader == 58 && icmp[0] == 2
}

func TestSettings(t *testing.T) {
	if _, err := Check.Settings().Start(checktest.Env()); !errors.Is(err, check.ErrAbsent) {
		t.Errorf("without a mesh: %v", err)
	}
	const timeout = 16 * time.Second
	for name, c := range map[string]struct {
		neighbours    int
		answerTimeout time.Duration
		valid         bool
	}{
		"few neighbours":      {1, time.Millisecond, true},
		"many neighbours":     {50, timeout / 40, true},
		"no neighbours":       {0, time.Millisecond, false},
		"too many neighbours": {51, time.Millisecond, false},
		"no answer timeout":   {5, 0, false},
		"long answer timeout": {5, timeout/40 + 1, false},
	} {
		s := Check.Settings().(*settings)
		s.Timeout = timeout
		s.Neighbours = c.neighbours
		s.AnswerTimeout = c.answerTimeout
		if err := check.Validate(s); (err == nil) != c.valid {
			t.Errorf("%s: %v", name, err)
		}
	}
}

package netsim

import (
	"context"
	"net"
	"net/netip"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/test/try"
)

// connects reports whether a host can open a TCP connection to port 80 of another one.
func connects(t *testing.T, from, to *Host, timeout time.Duration) bool {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	conn, err := from.Dial(ctx, "tcp", netip.AddrPortFrom(to.Addr, 80).String())
	if err == nil {
		_ = conn.Close()
	}
	return err == nil
}

// listen accepts connections to port 80 of a host until the end of the test.
func listen(t *testing.T, host *Host) {
	t.Helper()
	var listener net.Listener
	err := host.Do(func() error {
		var err error
		listener, err = net.Listen("tcp", ":80")
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
}

// Programs on this machine and in the hosts reach each other through an uplink, until a
// cable is pulled or the host is stopped.
func TestUplink(t *testing.T) {
	t.Parallel()
	n := NeedHosts(t, HostsOptions{Count: 2, Uplink: true})
	listen(t, n.Host(2))
	listener, err := net.Listen("tcp", netip.AddrPortFrom(n.Gateway(), 0).String())
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = listener.Close() }()
	conn, err := n.Host(1).Dial(t.Context(), "tcp", listener.Addr().String())
	if err != nil {
		t.Fatalf("a host does not reach this machine: %v", err)
	}
	_ = conn.Close()

	dialHost := func() error {
		conn, err := net.DialTimeout("tcp", netip.AddrPortFrom(n.Host(2).Addr, 80).String(), 5*time.Second)
		if err == nil {
			_ = conn.Close()
		}
		return err
	}
	if err := dialHost(); err != nil {
		t.Errorf("this machine does not reach a host: %v", err)
	}
	if err := n.Host(2).Unplug(); err != nil {
		t.Fatal(err)
	}
	if dialHost() == nil {
		t.Error("an unplugged host is reached")
	}
	if err := n.Host(2).Plug(); err != nil {
		t.Fatal(err)
	}
	try.Until(t, "the host is reached again", func(context.Context) error { return dialHost() })
	if err := n.Host(2).Stop(); err != nil {
		t.Fatal(err)
	}
	if dialHost() == nil {
		t.Error("a stopped host is reached")
	}
}

// Separate cuts two sides off from each other, and no host from its own side.
func TestSeparate(t *testing.T) {
	t.Parallel()
	n := NeedHosts(t, HostsOptions{Count: 4})
	for i := 1; i <= 4; i++ {
		listen(t, n.Host(i))
	}
	n.Separate(Link{Cut: true}, n.Host(1), n.Host(2))
	for from, to := range map[int]int{1: 2, 2: 1, 3: 4, 4: 3} {
		if !connects(t, n.Host(from), n.Host(to), time.Minute) {
			t.Errorf("host %d does not reach host %d on its side", from, to)
		}
	}
	for from, to := range map[int]int{1: 3, 4: 2} {
		if connects(t, n.Host(from), n.Host(to), time.Second) {
			t.Errorf("host %d reaches host %d on the other side", from, to)
		}
	}
	n.Heal()
	if !connects(t, n.Host(1), n.Host(3), time.Minute) {
		t.Error("the links are not healed")
	}
}

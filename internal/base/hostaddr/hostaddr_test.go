package hostaddr

import (
	"testing"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/grapevine-mesh/grapevine/test/need"
	"github.com/grapevine-mesh/grapevine/test/thread"
)

func TestIsLoopback(t *testing.T) {
	for address, want := range map[string]bool{
		"localhost": true, "localhost:6443": true, "127.0.0.1": true, "127.0.0.53:53": true,
		"::1": true, "[::1]": true, "[::1]:2379": true, "[::ffff:127.0.0.1]:80": true,
		"": false, ":9797": false, "0.0.0.0:9797": false, "[::]:9797": false, "192.0.2.1:80": false,
		"localhost.example.org:80": false, "127.0.0.1.example.org": false,
	} {
		if got := IsLoopback(address); got != want {
			t.Errorf("%q: got %t", address, got)
		}
	}
}

func TestIsOwn(t *testing.T) {
	need.Cluster(t) // for a network namespace
	done := make(chan struct{})
	thread.Own(func() {
		defer close(done)
		if err := enterNetwork("192.0.2.1/24", "192.0.2.2/24"); err != nil {
			t.Error(err)
			return
		}
		for address, want := range map[string]bool{
			"localhost:6443":   true,
			"192.0.2.1:6443":   true,
			"192.0.2.2":        true,  // a secondary address, from which the kernel does not send
			"192.0.2.3:6443":   false, // a neighbour
			"203.0.113.9:6443": false, // no route
			"0.0.0.0:6443":     false,
			"node-1:6443":      false,
		} {
			if got := IsOwn(address); got != want {
				t.Errorf("%q: got %t", address, got)
			}
		}
	})
	<-done
}

// enterNetwork moves the thread to a new network namespace, which has one interface with the given addresses.
func enterNetwork(addresses ...string) error {
	if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
		return err
	}
	device := &netlink.Bridge{LinkAttrs: netlink.LinkAttrs{Name: "eth0"}}
	if err := netlink.LinkAdd(device); err != nil {
		return err
	}
	for _, address := range addresses {
		parsed, err := netlink.ParseAddr(address)
		if err != nil {
			return err
		}
		if err := netlink.AddrAdd(device, parsed); err != nil {
			return err
		}
	}
	if err := netlink.LinkSetUp(&netlink.Device{LinkAttrs: netlink.LinkAttrs{Name: "lo"}}); err != nil {
		return err
	}
	return netlink.LinkSetUp(device)
}

package kube

import (
	"os/exec"
	"runtime"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
	"github.com/grapevine-mesh/grapevine/test/need"
)

// The advertised address may be that of a load balancer, which answers while this API server is dead.
func TestLocalServer(t *testing.T) {
	need.Cluster(t, "ip")
	runtime.LockOSThread() // the thread and its network end with the test
	if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
		t.Fatal(err)
	}
	const setUp = "ip link set lo up; ip link add eth0 up type veth peer name eth1; ip address add 192.0.2.1/24 dev eth0"
	if output, err := exec.Command("sh", "-ec", setUp).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	for advertised, want := range map[string]string{"192.0.2.1": "192.0.2.1", "192.0.2.100": "127.0.0.1", "2001:db8::1": "127.0.0.1", "": "127.0.0.1"} {
		got := LocalServer(nodefiles.Instance{Flags: map[string]string{"advertise-address": advertised, "bind-address": "0.0.0.0"}})
		if got != "https://"+want+":6443" {
			t.Errorf("%q: %s, want %s", advertised, got, want)
		}
	}
}

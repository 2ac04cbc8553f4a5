package neighbours

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
)

// Control groups of pods, as the systemd driver and the cgroupfs driver of the kubelet name them.
const (
	systemdPod  = "/kubepods.slice/kubepods-burstable.slice/kubepods-burstable-pod0d8ee8f7_a5c2_4d6e_9a0e_1f1d4b0f7a11.slice/cri-containerd-1.scope"
	cgroupfsPod = "/../../burstable/pod0d8ee8f7-a5c2-4d6e-9a0e-1f1d4b0f7a11/1"
)

// process is what /proc contains of a process.
type process struct {
	pid       string
	namespace string // network namespace; empty: the process has just ended
	cgroup    string
	ipv4      string // address of its network namespace; may be empty
	ipv6      string // content of net/if_inet6
}

// writeProc writes a /proc with these processes and that of the test itself, which is in the
// network namespace 1.
func writeProc(t *testing.T, processes ...process) nodefiles.Files {
	t.Helper()
	files := nodefiles.Files{Proc: t.TempDir()}
	write := func(file, content string) {
		t.Helper()
		if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, p := range append(processes, process{pid: "self", namespace: "net:[1]", cgroup: "/"}) {
		dir := filepath.Join(files.Proc, p.pid)
		for _, name := range []string{"ns", "net"} {
			if err := os.MkdirAll(filepath.Join(dir, name), 0o700); err != nil {
				t.Fatal(err)
			}
		}
		if p.namespace != "" {
			if err := os.Symlink(p.namespace, filepath.Join(dir, "ns/net")); err != nil {
				t.Fatal(err)
			}
		}
		write(filepath.Join(dir, "cgroup"), "0::"+p.cgroup+"\n")
		write(filepath.Join(dir, "net/fib_trie"), routes(p.ipv4))
		write(filepath.Join(dir, "net/if_inet6"), p.ipv6)
	}
	return files
}

// routes is the content of net/fib_trie in a network namespace with one address.
func routes(addr string) string {
	if addr == "" {
		return ""
	}
	return fmt.Sprintf(`Main:
  +-- 0.0.0.0/0 3 0 5
     |-- 0.0.0.0
        /0 universe UNICAST
     |-- 127.0.0.1
        /32 host LOCAL
     |-- %s
        /32 host LOCAL
     |-- 10.244.1.255
        /32 link BROADCAST
`, addr)
}

func TestLocalPods(t *testing.T) {
	const linkLocal = "fe8000000000000000fc00fffe000001 04 40 20 80     eth0\n"
	for name, c := range map[string]struct {
		processes []process
		want      string
	}{
		"no process":      {nil, "[]"},
		"systemd driver":  {[]process{{"11", "net:[11]", systemdPod, "10.244.1.11", ""}}, "[10.244.1.11]"},
		"cgroupfs driver": {[]process{{"12", "net:[12]", cgroupfsPod, "10.244.1.12", ""}}, "[10.244.1.12]"},
		"IPv6": {
			[]process{{"14", "net:[14]", systemdPod, "", linkLocal + "fd000000000000000000000000000002 04 40 00 82     eth0\n"}},
			"[fd00::2]",
		},
		"several pods are sorted": {
			[]process{{"13", "net:[13]", systemdPod, "10.244.1.13", ""}, {"14", "net:[14]", systemdPod, "10.244.1.3", ""}},
			"[10.244.1.3 10.244.1.13]",
		},
		"two processes of a pod": {
			[]process{{"11", "net:[11]", systemdPod, "10.244.1.11", ""}, {"12", "net:[11]", systemdPod, "10.244.1.11", ""}},
			"[10.244.1.11]",
		},
		"a pod in the host's network":   {[]process{{"7", "net:[1]", systemdPod, "192.0.2.1", ""}}, "[]"},
		"a container of another kind":   {[]process{{"8", "net:[8]", "/system.slice/docker-1.scope", "172.17.0.2", ""}}, "[]"},
		"a process that has just ended": {[]process{{"9", "", systemdPod, "10.244.1.9", ""}}, "[]"},
	} {
		t.Run(name, func(t *testing.T) {
			if got := fmt.Sprint(LocalPods(writeProc(t, c.processes...))); got != c.want {
				t.Errorf("pods %s, want %s", got, c.want)
			}
		})
	}
}

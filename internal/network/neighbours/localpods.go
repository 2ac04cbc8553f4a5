package neighbours

import (
	"encoding/hex"
	"net/netip"
	"os"
	"path/filepath"
	"slices"

	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
)

var (
	// podCgroup matches the control group of a container that the kubelet has started.
	podCgroup = lazy.MustCompile(`pod[0-9a-f]{8}`)
	// localIPv4 matches an own address of the network namespace in /proc/PID/net/fib_trie.
	localIPv4 = lazy.MustCompile(`\|-- (\S+)\n\s*/32 host LOCAL`)
	// globalIPv6 matches an address with global scope in /proc/PID/net/if_inet6.
	globalIPv6 = lazy.MustCompile(`(?m)^([0-9a-f]{32}) \S+ \S+ 00 `)
)

// LocalPods returns the addresses of the pods on this node. It reads them from the network
// namespaces of their processes. So it needs no API server and works with every network plugin,
// but it needs root.
func LocalPods(files nodefiles.Files) []netip.Addr {
	hostNamespace, _ := os.Readlink(filepath.Join(files.Proc, "self/ns/net"))
	seen := map[string]bool{hostNamespace: true}
	processes, _ := filepath.Glob(filepath.Join(files.Proc, "[0-9]*"))
	var pods []netip.Addr
	for _, process := range processes {
		namespace, err := os.Readlink(filepath.Join(process, "ns/net"))
		if err != nil || seen[namespace] { // an error: the process has ended
			continue
		}
		if cgroup, _ := os.ReadFile(filepath.Join(process, "cgroup")); !podCgroup.Match(cgroup) {
			continue
		}
		seen[namespace] = true
		pods = append(pods, namespaceAddresses(process)...)
	}
	slices.SortFunc(pods, netip.Addr.Compare)
	return slices.DeleteFunc(slices.Compact(pods), func(a netip.Addr) bool { return !a.IsGlobalUnicast() })
}

// namespaceAddresses returns the addresses in the network namespace of a process, which is given
// by its directory in /proc.
func namespaceAddresses(process string) []netip.Addr {
	var addrs []netip.Addr
	routes, _ := os.ReadFile(filepath.Join(process, "net/fib_trie"))
	for _, match := range localIPv4.FindAllSubmatch(routes, -1) {
		addr, _ := netip.ParseAddr(string(match[1]))
		addrs = append(addrs, addr)
	}
	interfaces, _ := os.ReadFile(filepath.Join(process, "net/if_inet6"))
	for _, match := range globalIPv6.FindAllSubmatch(interfaces, -1) {
		raw, _ := hex.DecodeString(string(match[1]))
		addr, _ := netip.AddrFromSlice(raw)
		addrs = append(addrs, addr)
	}
	return addrs
}

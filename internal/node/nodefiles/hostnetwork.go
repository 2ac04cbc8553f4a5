package nodefiles

import (
	"os"
	"path/filepath"
	"slices"
)

// HostNetworkProcesses returns the directory of a process for each of the programs that runs in the node's own network.
// An ordinary pod cannot pose as one of them.
func (f Files) HostNetworkProcesses(programs ...string) map[string]string {
	found := make(map[string]string)
	own, _ := os.Readlink(filepath.Join(f.Proc, "self/ns/net"))
	processes, _ := filepath.Glob(filepath.Join(f.Proc, "[1-9]*"))
	for _, process := range processes {
		name := readName(process)
		if !slices.Contains(programs, name) {
			continue
		}
		if network, _ := os.Readlink(filepath.Join(process, "ns/net")); network == own {
			found[name] = process
		}
	}
	return found
}

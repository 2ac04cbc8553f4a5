package service

import (
	"bufio"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/addon"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
)

// searchInterval limits the searches for kube-proxy on nodes that have none.
const searchInterval = time.Minute

// proxyProcess follows the process of kube-proxy.
type proxyProcess struct {
	files      nodefiles.Files
	directory  string // in /proc; empty if none was found
	foundAt    time.Time
	searchedAt time.Time
	answeredAt time.Time
}

// expect records that the health port is open, so that a restarted kube-proxy is found without delay.
func (p *proxyProcess) expect(now time.Time) { p.answeredAt = now }

// runsFor returns how long the process has been seen, and 0 if there is none.
func (p *proxyProcess) runsFor(now time.Time) time.Duration {
	if _, err := os.Stat(p.directory); err == nil {
		return now.Sub(p.foundAt)
	}
	hasJustEnded := p.directory != "" || now.Sub(p.answeredAt) < searchInterval
	if hasJustEnded || now.Sub(p.searchedAt) >= searchInterval {
		p.searchedAt = now
		p.foundAt = now
		p.directory = p.files.HostNetworkProcesses("kube-proxy")["kube-proxy"]
	}
	return 0
}

// hasNoPort reports whether the process is known not to listen on any TCP port.
func (p *proxyProcess) hasNoPort() bool {
	listeners := slices.Concat(readListeners(p.directory+"/net/tcp"), readListeners(p.directory+"/net/tcp6"))
	descriptors, _ := filepath.Glob(p.directory + "/fd/*")
	return len(descriptors) > 0 && !slices.ContainsFunc(descriptors, func(descriptor string) bool {
		target, _ := os.Readlink(descriptor)
		return slices.Contains(listeners, target)
	})
}

// readListeners returns the listening sockets of a table, as links in /proc/PID/fd name them. They come first, so the
// connections, of which there may be very many, are not read.
func readListeners(table string) (sockets []string) {
	const stateColumn, inodeColumn, listening = 3, 9, "0A"
	file, err := os.Open(table)
	if err != nil {
		return nil
	}
	defer file.Close()
	lines := bufio.NewScanner(file)
	lines.Scan() // the heading
	for lines.Scan() {
		columns := strings.Fields(lines.Text())
		if len(columns) <= inodeColumn || columns[stateColumn] != listening {
			break
		}
		sockets = append(sockets, "socket:["+columns[inodeColumn]+"]")
	}
	return sockets
}

// findReplacement returns the program that implements Services on a node without kube-proxy, or "". If several
// may do that, it names all.
func findReplacement(files nodefiles.Files) string {
	var candidates []string
	for _, a := range addon.All {
		if a.MayProvide == addon.Services {
			candidates = append(candidates, addon.CutByKernel(a.Processes[0]))
		}
	}
	running := files.HostNetworkProcesses(append(candidates, "kube-proxy")...)
	if running["kube-proxy"] != "" || hasProxyPod(files) {
		return ""
	}
	return strings.Join(slices.Sorted(maps.Keys(running)), " or ")
}

// hasProxyPod reports whether the node has a pod of kube-proxy, which may have crashed. The container shows a static pod
// if the name of the node is not known.
func hasProxyPod(files nodefiles.Files) bool {
	return slices.ContainsFunc(files.LoggedPods(), func(pod nodefiles.LoggedPod) bool {
		return pod.Program == addon.KubeProxy || len(files.Glob(pod.Directory+"/kube-proxy")) > 0
	})
}

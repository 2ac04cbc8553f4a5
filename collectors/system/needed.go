package system

import (
	"errors"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/addon"
	"github.com/grapevine-mesh/grapevine/internal/distro"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
)

// defaultCriticalUnits are the units of all installers and container runtimes. A node needs only some
// of them: see unneededUnits.
var defaultCriticalUnits = append([]string{
	"kubelet.service", "containerd.service", "crio.service", "docker.service", "etcd.service", "keepalived.service", "haproxy.service",
}, distro.Units()...)

// runtimeUnits are the units that container runtimes run as.
var runtimeUnits = []string{"containerd.service", "crio.service", "docker.service"}

// isCritical reports whether the node needs a unit. Units that a user has configured are always needed.
func (c *checker) isCritical(unit string) bool {
	isListed := slices.ContainsFunc(c.CriticalUnits, func(pattern string) bool {
		matches, _ := filepath.Match(pattern, unit)
		return matches
	})
	if !isListed || !slices.Equal(c.CriticalUnits, defaultCriticalUnits) {
		return isListed
	}
	return !slices.Contains(unneededUnits(c.env.Files), unit)
}

// severityOf returns the status of needed units that have failed. On a worker, a load balancer may serve applications.
// If the kubelet does need it, the check of the API server fails, and the warning becomes a critical cause. The same
// holds for keepalived on any node while it has a standby.
func (c *checker) severityOf(units []string) health.Status {
	isWorker := c.env.Files.HasKubelet() == nil && !c.env.Files.Installation().Server
	hasDefaults := slices.Equal(c.CriticalUnits, defaultCriticalUnits)
	harmsCluster := func(unit string) bool {
		switch addon.OfUnit(unit).Provides {
		case addon.APIAccess:
			return !isWorker
		case addon.VirtualAddress:
			return !isWorker && !c.hasStandby()
		}
		return true
	}
	if hasDefaults && !slices.ContainsFunc(units, harmsCluster) {
		return health.Warning
	}
	return health.Critical
}

// hasStandby reports whether other nodes can hold all addresses that keepalived has on this one.
func (c *checker) hasStandby() bool {
	lacking := c.env.Files.KeepalivedAddresses()
	if c.env.Facts == nil || len(lacking) == 0 {
		return false
	}
	for node, facts := range c.env.Facts(health.CanHold) {
		lacking = slices.DeleteFunc(lacking, func(address netip.Addr) bool {
			return node != c.env.Node && facts.About(address.String()).Subject != ""
		})
	}
	return len(lacking) == 0
}

// unneededUnits returns the units of other ways to run Kubernetes than that of this node. They may be
// left from before a migration, or have come with a package. Units of which that is not certain are not
// among them.
func unneededUnits(files nodefiles.Files) []string {
	var unneeded []string
	socket := strings.TrimPrefix(files.Kubelet().ContainerRuntimeEndpoint, "unix://")
	socket = strings.Replace(socket, "/var/run/", "/run/", 1)
	if needed, known := distro.UnitsBehind(socket); known {
		for _, unit := range runtimeUnits {
			if !slices.Contains(needed, unit) {
				unneeded = append(unneeded, unit)
			}
		}
	}
	installation := files.Installation()
	if _, err := files.Etcd(); err == nil && !installation.EtcdService {
		unneeded = append(unneeded, "etcd.service") // etcd is a static pod or a part of the distribution
	}
	hasOtherKubelet := len(installation.Distro().Units) > 0
	if hasOtherKubelet || errors.Is(files.HasKubelet(), nodefiles.ErrAbsent) { // before a node joins a cluster, its kubelet cannot start
		unneeded = append(unneeded, "kubelet.service")
	}
	return unneeded
}

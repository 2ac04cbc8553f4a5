package disk

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/base/blocking"
	"github.com/grapevine-mesh/grapevine/internal/base/mountinfo"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/node/mounts"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
)

// maxNetwork is the number of network file systems to check. Each one that hangs keeps a thread.
const maxNetwork = 64

// networkTypes are the types of file systems whose files are on another computer.
var networkTypes = map[string]bool{
	"nfs": true, "nfs4": true, "cifs": true, "smb3": true, "ceph": true, "9p": true, "afs": true, "lustre": true, "virtiofs": true,
	"beegfs": true, "coda": true, "gpfs": true, "orangefs": true, "vboxsf": true, "wekafs": true,
}

// isNetwork is also true for FUSE: such a file system hangs when the program behind it does.
func isNetwork(l mountinfo.Line) bool {
	return networkTypes[l.Type] || l.Type == "fuse" || strings.HasPrefix(l.Type, "fuse.")
}

// networkMount is a mount of a network file system.
type networkMount struct {
	mounts.Mount
	path string // the complete mount point
}

// networkMounts has one mount of each network file system.
type networkMounts []networkMount

// add takes in the next line of the mount table. A mount hides earlier ones on the same point. Of several
// mounts of one file system, one that the kubelet uses counts, or else the first.
func (all *networkMounts) add(line mountinfo.Line) {
	*all = slices.DeleteFunc(*all, func(m networkMount) bool { return m.path == line.Point })
	if !isNetwork(line) {
		return
	}
	known := slices.IndexFunc(*all, func(m networkMount) bool { return m.Number == line.Number })
	switch {
	case known < 0 && len(*all) <= maxNetwork: // one more shows that the limit is exceeded
		*all = append(*all, networkMount{mounts.Decode(line), line.Point})
	case known >= 0 && isOfKubelet(line.Point) && !isOfKubelet((*all)[known].path):
		(*all)[known] = networkMount{mounts.Decode(line), line.Point}
	}
}

// isOfKubelet reports whether the kubelet and pods use a mount point. k0s and MicroK8s have the
// directory of the kubelet elsewhere.
func isOfKubelet(path string) bool {
	return nodefiles.IsInside(path, "/var/lib/kubelet") || strings.Contains(path, "/kubelet/pods/")
}

// networkFileSystem is a network file system of which only is checked whether it responds.
type networkFileSystem struct {
	networkMount
	calling blocking.Caller[space]
	err     error // of the call in this run
}

// findNetworkFileSystems returns the network file systems that no directory of the check is on. Those
// that were unmounted while a call hangs stay in c.network, so that the number of such calls is limited.
func (c *checker) findNetworkFileSystems(mounted networkMounts, systems []*fileSystem) []*networkFileSystem {
	before := c.network
	c.network = make(map[string]*networkFileSystem)
	for number, n := range before {
		if n.calling.Busy() {
			c.network[number] = n
		}
	}
	var found []*networkFileSystem
	for _, m := range mounted {
		isChecked := slices.ContainsFunc(systems, func(s *fileSystem) bool { return s.Number == m.Number })
		isOverLimit := c.network[m.Number] == nil && len(c.network) >= maxNetwork
		if isChecked || isOverLimit {
			continue
		}
		n := c.network[m.Number]
		if n == nil {
			n = &networkFileSystem{}
			c.network[m.Number] = n
		}
		n.networkMount = m
		found = append(found, n)
	}
	return found
}

// callStatfs finds out whether the file system responds. It uses a third of the time, so that one that
// hangs for days does not delay all results of the check as long as possible.
func (n *networkFileSystem) callStatfs(ctx context.Context, files nodefiles.Files) {
	ctx, cancel := check.Part(ctx, 1./3)
	defer cancel()
	path := files.Path(n.path)
	_, n.err = n.calling.Do(ctx, func(enter func(step string)) (space, error) {
		enter("statfs")
		return readSpace(path)
	})
}

// brokenErrors are those of a file system that has lost its server, or the program behind it. Others, such
// as a missing permission, say nothing about it.
var brokenErrors = []error{
	syscall.ESTALE, syscall.ENOTCONN, syscall.EIO, syscall.EHOSTDOWN, syscall.EHOSTUNREACH, syscall.ETIMEDOUT,
	syscall.ECONNABORTED, syscall.ESHUTDOWN,
}

// problem returns why the file system does not respond. It is empty if it does, or if that is not known.
// A call that hangs counts after the limit; 0: never.
func (n *networkFileSystem) problem(limit time.Duration) string {
	stuck, isStuck := errors.AsType[*blocking.Stuck](n.err)
	isBroken := slices.ContainsFunc(brokenErrors, func(broken error) bool { return errors.Is(n.err, broken) })
	isStuckTooLong := isStuck && limit > 0 && stuck.For >= limit
	if isBroken || isStuckTooLong {
		return n.err.Error()
	}
	return ""
}

// harmsKubelet reports whether a failure of the file system concerns more than one application. A volume whose directory
// was deleted on its server, or whose FUSE program has ended, fails at once and holds up nothing else.
func (n *networkFileSystem) harmsKubelet() bool {
	isDetached := errors.Is(n.err, syscall.ESTALE) || errors.Is(n.err, syscall.ENOTCONN)
	isOfOnePod := mounts.IsForPods(n.path) && isDetached
	return isOfKubelet(n.path) && !isOfOnePod
}

// judgeNetwork reports the file systems that do not respond: one of each server, first those that harm
// the kubelet.
func (c *checker) judgeNetwork(r *check.Report, network []*networkFileSystem, systems []*fileSystem) {
	slices.SortStableFunc(network, func(a, b *networkFileSystem) int {
		return cmp.Compare(health.BoolValue(b.harmsKubelet()), health.BoolValue(a.harmsKubelet()))
	})
	hanging := hangingPoints(network, systems)
	reported := make(map[string]bool)
	for _, n := range network {
		subject := n.subject()
		problem := n.problem(c.Thresholds.Stuck.Warning)
		isBelowOther := slices.ContainsFunc(hanging, func(point string) bool { return point != n.path && nodefiles.IsInside(n.path, point) })
		if problem == "" || reported[subject] || isBelowOther {
			continue
		}
		reported[subject] = true
		status := health.Warning
		breaks := []fault.Name{fault.Kernel} // which reports tasks that wait for the file system
		if n.harmsKubelet() {
			status = health.Critical
			breaks = append(breaks, fault.Kubelet, fault.Pods)
		}
		if volume, ok := mounts.VolumeAt(n.path); ok {
			problem += "; it is volume " + volume.Name + " of pod " + c.env.Pods.Name(volume.PodUID)
		}
		r.About(subject, n.describe()).
			Find(status, "does not respond: %s", problem).
			Of(fault.DiskKind).
			Is(fault.NetworkFiles).
			Fills(fault.MountPointBlank, n.path).
			RulesOut(fault.Device).
			Breaks(breaks...)
	}
}

// hangingPoints returns the mount points of all file systems that hang. Nothing below them can be reached.
func hangingPoints(network []*networkFileSystem, systems []*fileSystem) (points []string) {
	for _, n := range network {
		if _, isStuck := errors.AsType[*blocking.Stuck](n.err); isStuck {
			points = append(points, n.path)
		}
	}
	for _, s := range systems {
		_, err := s.firstError()
		if _, isStuck := errors.AsType[*blocking.Stuck](err); isStuck {
			points = append(points, s.Point)
		}
	}
	return points
}

// subject is the server, so that its failure is one problem on all nodes. It is the mount point if the mount
// table does not name a server.
func (n *networkFileSystem) subject() string {
	if server := n.server(); server != "" {
		return "file server " + server
	}
	return n.Point
}

// server returns that of "server:/export", "user@server:/directory" or "//server/share"; empty if there is none.
func (n *networkFileSystem) server() string {
	if share, ok := strings.CutPrefix(n.Device, "//"); ok {
		server, _, _ := strings.Cut(share, "/")
		return server
	}
	server, _, ok := strings.Cut(n.Device, ":/")
	if !ok {
		return ""
	}
	return server[strings.LastIndex(server, "@")+1:]
}

// maxName is how long the name of a file system may be, so that a row of a table also has what is wrong.
const maxName = 50

// describe begins with the mount point, or with the source if the kubelet has chosen a long path.
func (n *networkFileSystem) describe() string {
	if isOfKubelet(n.path) {
		return fmt.Sprintf("network file system %s (%s, mounted at %s)", text.Clip(n.Device, maxName), n.Type, n.Point)
	}
	return fmt.Sprintf("network file system %s (%s, %s)", text.Clip(n.Point, maxName), n.Device, n.Type)
}

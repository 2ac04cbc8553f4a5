package nodefiles

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
	"github.com/grapevine-mesh/grapevine/internal/distro"
)

// owner is what has started a process. It is empty for a service on a node without systemd.
type owner struct {
	service     string // without the suffix ".service"
	inStaticPod bool
}

// Seen from a container with its own cgroup namespace, the path of a cgroup begins with "/..".
var (
	// staticPodCgroup matches the cgroup of a static pod. The kubelet calculates its UID, which has no dashes as those of
	// other pods have. The nodes of kind have all pods below "kubelet".
	staticPodCgroup = lazy.MustCompile(`^(?:/\.\.)*(?:/kubelet(?:\.slice)?)?(?:/(?:kubelet-)?kubepods(?:-burstable|-besteffort)?(?:\.slice)?)*(?:/burstable|/besteffort)?` +
		`/(?:(?:kubelet-)?kubepods-(?:burstable-|besteffort-)?)?pod[0-9a-f]{32}(?:\.slice)?(?:/|$)`)
	// staticPodOfRuntime is the same if the kubelet has the cgroup driver systemd, and containerd has not.
	staticPodOfRuntime = lazy.MustCompile(`^(?:/\.\.)*(?:(?:/[^/]+\.slice)*/containerd\.service)?/kubepods-(?:burstable-|besteffort-)?pod[0-9a-f]{32}\.slice:[^/]+$`)
	// serviceCgroup matches the cgroup of a service in any slice.
	serviceCgroup = lazy.MustCompile(`^(?:/\.\.)*(?:/[^/]+\.slice)*/([^/]+)\.service$`)
	// secondLevelCgroup matches what may be the cgroup of a service on a node without systemd.
	secondLevelCgroup = lazy.MustCompile(`^(?:/\.\.)*(/[^/]+)/([^/]+)$`)
	// tenantSlice matches the slices below which users and pods may create cgroups.
	tenantSlice = lazy.MustCompile(`/(?:user|user-[^/]+|[^/]*kubepods[^/]*)\.slice/`)
)

// findOwner reports whether a process belongs to a static pod or to a service that is named after the program.
//
// Any pod and any user can start a program of that name. They must not control what this program does
// as root, so only these two count: they need root, too.
func findOwner(process, program string) (found owner, trusted bool) {
	cgroups := readCgroups(process)
	for _, cgroup := range cgroups {
		if found, trusted := ownerOf(cgroup, program); trusted {
			return found, true
		}
	}
	// If this node is a container, all its cgroups may be below that of its first process. On the host of that
	// container, the same processes are those of a tenant.
	for _, first := range readCgroups(filepath.Join(filepath.Dir(process), "1")) {
		top := strings.TrimSuffix(first, "/init.scope")
		for _, cgroup := range cgroups {
			if found, trusted := ownerOf(strings.TrimPrefix(cgroup, top), program); trusted {
				return found, true
			}
		}
	}
	return owner{}, false
}

// readCgroups returns the cgroups of a process other than the root, each once. With cgroup v1, a dozen hierarchies have the same.
func readCgroups(process string) []string {
	content, _ := ReadKernelFile(filepath.Join(process, "cgroup")) // it may have ended
	var cgroups []string
	for line := range strings.Lines(string(content)) { // "0::/system.slice/etcd.service"
		fields := strings.SplitN(strings.TrimSpace(line), ":", 3)
		if cgroup := fields[len(fields)-1]; cgroup != "/" && !slices.Contains(cgroups, cgroup) {
			cgroups = append(cgroups, cgroup)
		}
	}
	return cgroups
}

func ownerOf(cgroup, program string) (found owner, trusted bool) {
	switch {
	case staticPodCgroup.MatchString(cgroup):
		return owner{inStaticPod: true}, true
	case tenantSlice.MatchString(cgroup):
		return owner{}, false
	case staticPodOfRuntime.MatchString(cgroup):
		return owner{inStaticPod: true}, true
	}
	if match := serviceCgroup.FindStringSubmatch(cgroup); match != nil {
		return owner{service: match[1]}, distro.IsChild(match[1], distro.Program(program)) || isNamedAfter(match[1], program)
	}
	match := secondLevelCgroup.FindStringSubmatch(cgroup)
	return owner{}, match != nil && distro.IsServiceCgroup(match[1]) && match[2] == program
}

var notLetters = lazy.MustCompile(`[^a-z]+`)

// isNamedAfter reports whether a service such as "etcd", "etcd3", "etcd@1" or "snap.microk8s.daemon-etcd" is named after a program.
func isNamedAfter(service, program string) bool {
	return strings.Contains("-"+notLetters.ReplaceAllString(service, "-")+"-", "-"+program+"-")
}

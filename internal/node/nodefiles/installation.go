package nodefiles

import (
	"slices"

	"github.com/grapevine-mesh/grapevine/internal/distro"
)

// Installation finds out how Kubernetes was installed on this node. It does not set Pod, which no file tells.
func (f Files) Installation() distro.Installation {
	i := distro.Installation{Runtime: f.findRuntime()}
	isRoleKnown := false
	for _, l := range f.Layouts() {
		hasKubeconfig := f.exists(l.Kubelet) || f.exists(l.Admin)
		if l.Installer != "" && hasKubeconfig {
			i.Installer = l.Installer
			i.Server = f.isServer(l)
			hasServerFiles := l.Admin != "" && l.Controller != ""
			isRoleKnown = i.Server || hasServerFiles
			if l.DataDir != distro.Named(l.Installer).UsualDataDir() {
				i.DataDir = l.DataDir
			}
			break
		}
	}
	if logs := f.PodLogs(); logs != distro.PodLogs {
		i.PodLogs = logs
	}
	i.EtcdService = i.Installer == "" // without Kubernetes, whatever runs etcd is a service of the host
	if !isRoleKnown && f.runsControlPlane() {
		i.Server = true
		if i.Installer == "managed" { // others have the kubelet's kubeconfig at the same path
			i.Installer = ""
		}
	}
	if members := f.EtcdMembers(); len(members) > 0 {
		i.Server = true
		i.Etcdctl = members[0].Etcdctl
		i.EtcdService = members[0].isService
	}
	return i
}

// isServer reports whether this node has the files that an installer writes for the control plane.
func (f Files) isServer(l distro.Layout) bool { return f.exists(l.Admin) || f.exists(l.Controller) }

// findRuntime returns the service of the container runtime.
func (f Files) findRuntime() string {
	for _, runtime := range distro.HostRuntimes {
		if slices.ContainsFunc(runtime.Sockets, f.exists) {
			return runtime.Service
		}
	}
	return distro.DefaultRuntime
}

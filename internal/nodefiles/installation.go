package nodefiles

// Installation is how Kubernetes was installed on a node. It decides which commands work there.
type Installation struct {
	Installer string `json:"installer,omitempty"` // kubeadm, k3s, rke2, k0s, microk8s, talos or managed; empty: not known
	Server    bool   `json:"server,omitempty"`    // the node has a part of the control plane
	Runtime   string `json:"runtime,omitempty"`   // service of the container runtime
	Pod       bool   `json:"pod,omitempty"`       // the agent runs in a pod
	DataDir   string `json:"data_dir,omitempty"`  // the data directory of k3s, RKE2 or k0s, if it is not the usual one

	Etcdctl     string `json:"etcdctl,omitempty"`      // the command etcdctl, with the flags for the member of this node
	EtcdService bool   `json:"etcd_service,omitempty"` // etcd is a service of the host, as Kubespray installs it
}

// Installation finds out how Kubernetes was installed on this node. It does not set Pod, which no file tells.
func (f Files) Installation() Installation {
	i := Installation{Runtime: "containerd"}
	for _, l := range f.Layouts() {
		if l.Installer != "" && (f.exists(l.Kubelet) || f.exists(l.Admin)) {
			i.Installer = l.Installer
			i.Server = f.exists(l.Admin) || f.exists(l.Controller)
			if l.DataDir != UsualDataDir(l.Installer) {
				i.DataDir = l.DataDir
			}
			break
		}
	}
	for _, other := range []struct{ socket, service string }{{"/run/crio/crio.sock", "crio"}, {"/run/cri-dockerd.sock", "docker"}} {
		if f.exists(other.socket) {
			i.Runtime = other.service
		}
	}
	i.EtcdService = i.Installer == "" // without Kubernetes, whatever runs etcd is a service of the host
	if e, err := f.Etcd(); err == nil {
		i.Server = true
		i.Etcdctl = f.Etcdctl()
		i.EtcdService = f.isService(e)
	}
	return i
}

// UsualDataDir returns where the program of an installer keeps its data unless that is configured. It is empty if
// there is no such setting.
func UsualDataDir(installer string) string {
	for _, l := range Layouts {
		if l.Installer == installer {
			return l.DataDir
		}
	}
	return ""
}

// isService reports whether a service of the host runs etcd.
func (f Files) isService(e Etcd) bool {
	if e.Config == "" { // it was found by its process, and no installer has left a file
		return !f.runsAsStaticPod("etcd")
	}
	for _, l := range f.Layouts() {
		if l.Etcd == e.Config {
			return l.Installer == ""
		}
	}
	return false
}

// runsAsStaticPod reports whether a program runs in a static pod. Its manifest may have any name, or be gone already.
func (f Files) runsAsStaticPod(program string) bool {
	process, isRunning := f.runningCommand(program)
	return isRunning && process.service == ""
}

// InstallationLabels are the names of the labels in which an Installation is sent to other nodes.
var InstallationLabels = []string{"installer", "role", "runtime", "agent", "etcd", "etcdctl", "data_dir"}

// LabelValues returns the values of InstallationLabels.
func (i Installation) LabelValues() []string {
	either := func(yes bool, ifYes, ifNo string) string {
		if yes {
			return ifYes
		}
		return ifNo
	}
	return []string{
		i.Installer,
		either(i.Server, "server", "worker"),
		i.Runtime,
		either(i.Pod, "pod", "service"),
		either(i.EtcdService, "service", ""),
		i.Etcdctl,
		i.DataDir,
	}
}

// ParseInstallation returns the Installation that has these labels.
func ParseInstallation(value func(label string) string) Installation {
	return Installation{
		Installer:   value("installer"),
		Server:      value("role") == "server",
		Runtime:     value("runtime"),
		Pod:         value("agent") == "pod",
		EtcdService: value("etcd") == "service",
		Etcdctl:     value("etcdctl"),
		DataDir:     value("data_dir"),
	}
}

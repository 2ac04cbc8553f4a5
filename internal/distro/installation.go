package distro

import "cmp"

// Installation is how Kubernetes was installed on a node. It decides which commands work there.
type Installation struct {
	Installer string `json:"installer,omitempty"` // kubeadm, k3s, rke2, k0s, microk8s, talos, kops, openshift, bottlerocket or managed; empty: not known
	Server    bool   `json:"server,omitempty"`    // the node has a part of the control plane
	Runtime   string `json:"runtime,omitempty"`   // service of the container runtime
	Pod       bool   `json:"pod,omitempty"`       // the agent runs in a pod
	DataDir   string `json:"data_dir,omitempty"`  // the data directory of k3s, RKE2 or k0s, if it is not the usual one
	PodLogs   string `json:"pod_logs,omitempty"`  // the kubelet's podLogsDir, if it is not the usual one

	Etcdctl     string `json:"etcdctl,omitempty"`      // the command etcdctl, with the flags for the member of this node
	EtcdService bool   `json:"etcd_service,omitempty"` // etcd is a service of the host, as Kubespray installs it
}

// Distro returns the services, logs and commands of the node.
func (i Installation) Distro() Node {
	d := Named(i.Installer)
	role := d.Worker
	if i.Server {
		role = d.Server
	}
	return Node{
		Distro:      d,
		Role:        role,
		DataDir:     cmp.Or(i.DataDir, d.UsualDataDir()),
		Runtime:     cmp.Or(i.Runtime, DefaultRuntime),
		EtcdService: i.EtcdService,
	}
}

// InstallationLabels are the names of the labels in which an Installation is sent to other nodes.
var InstallationLabels = []string{"installer", "role", "runtime", "agent", "etcd", "etcdctl", "data_dir", "pod_logs"}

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
		i.PodLogs,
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
		PodLogs:     value("pod_logs"),
	}
}

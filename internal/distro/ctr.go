package distro

import "strings"

// Ctr is the client of an installation's own containerd, and how the Node object shows that a node runs that containerd.
type Ctr struct {
	Command string // works without any setup, and selects the namespace of Kubernetes

	// All of these that are set have to fit.

	KubeletVersion string // a part of it
	RuntimeVersion string // a part of it; set if the installation can also use the containerd of the host
	Label          string
}

// CtrOf returns the command that starts the client of containerd on the node that has these versions and labels.
func CtrOf(kubeletVersion, runtimeVersion string, labels map[string]string) string {
	for _, d := range All {
		hasVersions := strings.Contains(kubeletVersion, d.Ctr.KubeletVersion) && strings.Contains(runtimeVersion, d.Ctr.RuntimeVersion)
		hasLabel := d.Ctr.Label == "" || labels[d.Ctr.Label] != ""
		if d.Ctr.Command != "" && hasVersions && hasLabel {
			return d.Ctr.Command
		}
	}
	return string(hostCtr)
}

package nodefiles

import (
	"cmp"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/addon"
	"github.com/grapevine-mesh/grapevine/internal/distro"
)

// LoggedPod is a pod for whose logs the kubelet has a directory. It may have ended.
type LoggedPod struct {
	Directory string // NAMESPACE_NAME_UID, with a directory for each container
	Namespace string
	Name      string
	Program   *addon.Addon // by its name alone
}

// PodLogs returns the directory in which the kubelet keeps the logs of pods.
func (f Files) PodLogs() string { return path.Clean(cmp.Or(f.Kubelet().PodLogsDir, distro.PodLogs)) }

// LoggedPods returns the pods of this node. It needs neither the API server nor the container runtime.
func (f Files) LoggedPods() (pods []LoggedPod) {
	host, _ := os.Hostname()
	node := cmp.Or(f.Kubelet().Node, host)
	for _, directory := range f.Glob(f.PodLogs() + "/*") {
		namespace, nameAndUID, _ := strings.Cut(path.Base(directory), "_")
		name, _, _ := strings.Cut(nameAndUID, "_")
		pods = append(pods, LoggedPod{directory, namespace, name, addon.OfPod(addon.Pod{Name: name, Node: node})})
	}
	return pods
}

// NetworkPod returns the pod of the CNI plugin on this node. It is not known if there are several, as just after a
// replacement, or with a plugin of several parts.
func (f Files) NetworkPod() (pod LoggedPod, isKnown bool) {
	namespaces := addon.Namespaces()
	pods := slices.DeleteFunc(f.LoggedPods(), func(p LoggedPod) bool {
		return p.Program.Provides != addon.PodNetwork || !slices.Contains(namespaces, p.Namespace)
	})
	if len(pods) != 1 {
		return LoggedPod{}, false
	}
	return pods[0], true
}

package pods

import (
	"path"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/grapevine-mesh/grapevine/internal/addon"
	"github.com/grapevine-mesh/grapevine/internal/fault"
)

var (
	usualNamespaces = addon.Namespaces()
	systemClasses   = []string{"system-node-critical", "system-cluster-critical"}
)

// isSystemPod reports whether the check judges a pod.
func (c *checker) isSystemPod(pod *corev1.Pod) bool {
	return c.hasLabel(pod) || slices.Contains(c.Namespaces, pod.Namespace) || c.isInstalledElsewhere(pod)
}

func (c *checker) hasLabel(pod *corev1.Pod) bool {
	_, found := pod.Labels[c.Label]
	return found
}

// isInstalledElsewhere reports whether a program that the cluster needs runs in a namespace of the user's choice. An
// application with the same name, such as a team's own CoreDNS, has neither the node's network nor a system priority.
// An add-on with an image of its own is known by that alone.
func (c *checker) isInstalledElsewhere(pod *corev1.Pod) bool {
	if slices.Contains(usualNamespaces, pod.Namespace) {
		return false // the setting decides
	}
	known := c.describe(pod)
	if addon.OfImages(known) != addon.Unknown {
		return true
	}
	if !pod.Spec.HostNetwork && !slices.Contains(systemClasses, pod.Spec.PriorityClassName) {
		return false
	}
	program := addon.OfPod(known)
	return len(program.Images) == 0 && fault.BrokenBy(program) != fault.Nothing
}

// programOf returns the add-on or core program that a system pod runs.
func (c *checker) programOf(pod *corev1.Pod) *addon.Addon { return addon.OfPod(c.describe(pod)) }

// describe returns what tells the program of a pod.
func (c *checker) describe(pod *corev1.Pod) addon.Pod {
	if owner := metav1.GetControllerOf(pod); owner != nil && owner.Kind == "Job" {
		return addon.Pod{} // it may have the name or the image of what it installs
	}
	_, workload, _ := strings.Cut(workloadOf(pod), "/")
	known := addon.Pod{Name: pod.Name, Node: c.nodeName, Workload: workload, App: pod.Labels[addon.AppLabel]}
	for i := range pod.Spec.Containers {
		known.Args = append(known.Args, pod.Spec.Containers[i].Args...)
		known.Images = append(known.Images, pod.Spec.Containers[i].Image)
	}
	return known
}

// isNeeded reports whether the cluster needs a system pod, or a user has said so with the label.
func (c *checker) isNeeded(pod *corev1.Pod) bool {
	program := c.programOf(pod)
	return c.hasLabel(pod) || fault.BrokenBy(program) != fault.Nothing || program.NeedsOneReplica()
}

// harmsCluster reports whether the failure of one of the pods of this node is critical.
func (c *checker) harmsCluster(pod *corev1.Pod, pods []*corev1.Pod) bool {
	if c.programOf(pod).NeedsOneReplica() && !c.hasLabel(pod) {
		return !c.mayHaveReadyReplica(pod, pods)
	}
	return c.isNeeded(pod)
}

// brokenBy returns the faults that may follow when a pod does not run. For a program that is not known, the directories
// and rights of its pod tell. Its warning then becomes a critical cause if another check finds such a fault.
func (c *checker) brokenBy(pod *corev1.Pod) []fault.Name {
	if !c.isSystemPod(pod) {
		return []fault.Name{fault.Nothing}
	}
	program := c.programOf(pod)
	switch {
	case program.Provides == addon.SecondaryNetworks:
		return []fault.Name{fault.PodStart}
	case program != addon.Unknown:
		return fault.AllBrokenBy(program)
	case mountsFromNode(pod, "/plugins_registry"): // where CSI drivers register with the kubelet
		return []fault.Name{fault.PodStorage}
	case mountsFromNode(pod, "/net.d"), mountsFromNode(pod, "/cni/bin"), administersNodeNetwork(pod):
		return []fault.Name{fault.Overlay, fault.PodStart}
	}
	return []fault.Name{fault.Nothing}
}

// mountsFromNode reports whether a pod has a hostPath volume whose path has this end.
func mountsFromNode(pod *corev1.Pod, end string) bool {
	return slices.ContainsFunc(pod.Spec.Volumes, func(volume corev1.Volume) bool {
		return volume.HostPath != nil && strings.HasSuffix(path.Clean(volume.HostPath.Path), end)
	})
}

func administersNodeNetwork(pod *corev1.Pod) bool {
	return pod.Spec.HostNetwork && slices.ContainsFunc(pod.Spec.Containers, func(container corev1.Container) bool {
		rights := container.SecurityContext
		return rights != nil && rights.Capabilities != nil && slices.Contains(rights.Capabilities.Add, "NET_ADMIN")
	})
}

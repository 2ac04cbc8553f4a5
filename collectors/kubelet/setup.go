package kubelet

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/change"
)

// reportSetup reports what the node object says about versions, machine and taints.
func reportSetup(r *check.Report, node *corev1.Node) {
	add := func(kind change.Kind, name, value string) {
		if value != "" {
			r.Fact(health.Setup, change.Subject(kind, name), value)
		}
	}
	info := &node.Status.NodeInfo
	add(change.Version, "kubelet", info.KubeletVersion)
	if !strings.HasSuffix(info.ContainerRuntimeVersion, "Unknown") { // as it is while the runtime is down
		add(change.Version, "runtime", strings.Replace(info.ContainerRuntimeVersion, "://", " ", 1))
	}
	add(change.Machine, "zone", node.Labels[corev1.LabelTopologyZone])
	add(change.Machine, "machine type", node.Labels[corev1.LabelInstanceTypeStable])
	if size := node.Status.Capacity.StorageEphemeral().Value(); size > 0 {
		add(change.Machine, "disk size", fmt.Sprintf("%.0f GiB", float64(size)/(1<<30)))
	}
	add(change.Taints, "taints", describeTaints(node.Spec.Taints))
}

// describeTaints leaves out those that Kubernetes derives from conditions: they are effects of a problem.
func describeTaints(taints []corev1.Taint) string {
	var names []string
	for _, taint := range taints {
		isSetByPeople := taint.Key == corev1.TaintNodeUnschedulable || taint.Key == corev1.TaintNodeOutOfService
		if isSetByPeople || !strings.HasPrefix(taint.Key, "node.kubernetes.io/") {
			names = append(names, taint.Key+":"+string(taint.Effect))
		}
	}
	slices.Sort(names)
	return cmp.Or(strings.Join(names, ", "), "none")
}

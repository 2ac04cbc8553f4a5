package cluster

import (
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/grapevine-mesh/grapevine/internal/kube"
)

// node is what the check keeps of a Node.
type node struct {
	name         string
	created      time.Time
	isWorker     bool
	isFailing    bool           // Kubernetes has tainted it for its condition
	failingSince time.Time      // zero: not known
	isDown       bool           // it is not ready
	size         size           // what pods can request
	barriers     []corev1.Taint // the other taints that keep new pods away
	addresses    []corev1.NodeAddress
	port         int // of its kubelet; 0: it has none
}

var (
	conditionTaints = []string{
		corev1.TaintNodeNotReady, corev1.TaintNodeUnreachable, corev1.TaintNodeNetworkUnavailable,
		corev1.TaintNodeMemoryPressure, corev1.TaintNodeDiskPressure, corev1.TaintNodePIDPressure,
	}
	// systemTaints reserve a node for the cluster itself.
	systemTaints = []string{
		"node-role.kubernetes.io/control-plane", "node-role.kubernetes.io/master", "node-role.kubernetes.io/etcd", "CriticalAddonsOnly",
	}
)

func newNodeMirror() kube.Mirror[corev1.Node, node] {
	return kube.Mirror[corev1.Node, node]{List: kube.Nodes(summarizeNode)}
}

func summarizeNode(object *corev1.Node) (node, bool) {
	n := node{
		name:      object.Name,
		created:   object.CreationTimestamp.Time,
		isWorker:  true,
		size:      sizeOfNode(object),
		addresses: object.Status.Addresses,
		port:      int(object.Status.DaemonEndpoints.KubeletEndpoint.Port),
	}
	for _, taint := range object.Spec.Taints {
		switch {
		case taint.Effect == corev1.TaintEffectPreferNoSchedule:
		case slices.Contains(conditionTaints, taint.Key):
			n.isFailing = true
			n.isDown = n.isDown || taint.Key == corev1.TaintNodeNotReady || taint.Key == corev1.TaintNodeUnreachable
			if taint.TimeAdded != nil && taint.TimeAdded.After(n.failingSince) {
				n.failingSince = taint.TimeAdded.Time
			}
		case slices.Contains(systemTaints, taint.Key):
			n.isWorker = false
		default:
			taint.TimeAdded = nil // so that the taints of different nodes are equal
			n.barriers = append(n.barriers, taint)
		}
	}
	return n, !kube.IsVirtual(object) && object.DeletionTimestamp == nil
}

// commonBarriers returns the taints that all workers have. To cordon the only worker is maintenance.
func commonBarriers(nodes []node) []corev1.Taint {
	workers := slices.DeleteFunc(slices.Clone(nodes), func(n node) bool { return !n.isWorker })
	if len(workers) == 0 {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(workers[0].barriers), func(taint corev1.Taint) bool {
		isMaintenance := taint.Key == corev1.TaintNodeUnschedulable && len(workers) == 1
		return isMaintenance || slices.ContainsFunc(workers, func(n node) bool { return !slices.Contains(n.barriers, taint) })
	})
}

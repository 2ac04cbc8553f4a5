package kubelet

import (
	"sync/atomic"

	corev1 "k8s.io/api/core/v1"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/kube"
)

// cordonWatch notices at once that this node is cordoned or deleted. An autoscaler stops a machine seconds after it has
// marked the Node, and the other agents have to know by then that its silence is expected.
type cordonWatch struct {
	isSeen       atomic.Bool // in the last version of the Node that the watch has got
	mayBeDeleted atomic.Bool // since the Node was last read
	close        func()
}

// watchCordon calls runNow each time the node becomes cordoned or is deleted. It watches nothing if runNow is nil.
func watchCordon(api *kube.Client, nodeName string, runNow func()) *cordonWatch {
	w := &cordonWatch{close: func() {}}
	if runNow == nil {
		return w
	}
	changed := func(node *corev1.Node) {
		wasSeen := w.isSeen.Swap(isCordoned(node))
		if isCordoned(node) && !wasSeen {
			runNow()
		}
	}
	deleted := func() {
		w.mayBeDeleted.Store(true)
		runNow()
	}
	w.close = api.WatchNode(nodeName, changed, deleted).Close
	return w
}

// reportCordon reports that the node is cordoned, and since when. A removal is news however old the cordon is.
func reportCordon(r *check.Report, node *corev1.Node) {
	if isCordoned(node) {
		r.State(check.Cordoned)
	}
	if kube.IsMarkedForRemoval(node) {
		return
	}
	for _, taint := range node.Spec.Taints {
		if taint.Key == corev1.TaintNodeUnschedulable && taint.TimeAdded != nil {
			r.Fact(health.CordonedSince, "", health.TimeValue(taint.TimeAdded.Time))
		}
	}
}

// isCordoned reports whether a node is cordoned, or is marked for removal, which counts as the same.
func isCordoned(node *corev1.Node) bool {
	return node.Spec.Unschedulable || kube.IsMarkedForRemoval(node)
}

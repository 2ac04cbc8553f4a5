package pods

import (
	"cmp"
	"path"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// replicaName is the same for the pods that stand in for each other.
func (c *checker) replicaName(pod *corev1.Pod) string {
	return path.Join(pod.Namespace, cmp.Or(workloadOf(pod), c.programOf(pod).Name))
}

// readyReplicas returns the names of the ready pods on this node, of the programs of which one replica is enough.
func (c *checker) readyReplicas(pods []*corev1.Pod) (names []string) {
	for _, pod := range pods {
		if isServing(pod) && c.isSystemPod(pod) && c.programOf(pod).NeedsOneReplica() {
			names = append(names, c.replicaName(pod))
		}
	}
	return names
}

func (c *checker) reportReplicas(r *check.Report, pods []*corev1.Pod) {
	for _, name := range c.readyReplicas(pods) {
		r.Fact(health.ReadyReplica, name, "true")
	}
}

// mayHaveReadyReplica reports whether a pod of the same workload is ready, or may be so where no agent sees it.
func (c *checker) mayHaveReadyReplica(pod *corev1.Pod, pods []*corev1.Pod) bool {
	name := c.replicaName(pod)
	if c.facts == nil || slices.Contains(c.readyReplicas(pods), name) {
		return true
	}
	for _, facts := range c.facts(health.NodesWithoutAgent) {
		if facts.About("").Int() > 0 {
			return true
		}
	}
	for _, facts := range c.facts(health.ReadyReplica) {
		if facts.About(name).Bool() {
			return true
		}
	}
	return false
}

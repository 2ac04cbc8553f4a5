package pods

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/addon"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/kubestatus"
)

// isDNSServer is false for DNS caches, which only serve their own node.
func (c *checker) isDNSServer(pod *corev1.Pod) bool {
	return c.isSystemPod(pod) && c.programOf(pod).Provides == addon.DNS
}

// reportDNS reports whether a pod of cluster DNS is ready, if this node has any.
func (c *checker) reportDNS(r *check.Report, pods []*corev1.Pod) {
	var servers []*corev1.Pod
	for _, pod := range pods {
		if c.isDNSServer(pod) && !kubestatus.HasFinished(pod) {
			servers = append(servers, pod)
		}
	}
	if len(servers) > 0 {
		r.Serves(fault.DNS, slices.ContainsFunc(servers, isServing))
	}
}

func isServing(pod *corev1.Pod) bool {
	isReady := kubestatus.PodCondition(pod, corev1.PodReady).Status == corev1.ConditionTrue
	return isReady && pod.DeletionTimestamp == nil
}

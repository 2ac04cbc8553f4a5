package pods

import (
	"path"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/kubestatus"
	"github.com/grapevine-mesh/grapevine/internal/view/change"
)

var activePods = metrics.Gauge("active", "Pods on this node that have not finished, in all namespaces.")

// reportSetup reports the number of pods, and the images of system workloads. Those of static pods are known from
// their manifests.
func (c *checker) reportSetup(r *check.Report, pods []*corev1.Pod) {
	active := slices.DeleteFunc(slices.Clone(pods), kubestatus.HasFinished)
	activePods.Set(r, float64(len(active)))

	// During a rollout the newest pod counts.
	slices.SortStableFunc(active, func(a, b *corev1.Pod) int { return a.CreationTimestamp.Compare(b.CreationTimestamp.Time) })
	images := map[string]string{}
	for _, pod := range active {
		_, workload, hasWorkload := strings.Cut(workloadOf(pod), "/")
		if !c.isSystemPod(pod) || !hasWorkload {
			continue
		}
		for i := range pod.Spec.Containers {
			container := &pod.Spec.Containers[i]
			images[path.Join(slices.Compact([]string{workload, container.Name})...)] = container.Image
		}
	}
	for name, image := range images {
		r.Fact(health.Setup, change.Subject(change.Image, name), image)
	}
}

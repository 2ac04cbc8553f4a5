package pods

import (
	"path"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/addon"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/kubestatus"
	"github.com/grapevine-mesh/grapevine/internal/view/change"
)

var activePods = metrics.Gauge("active", "Pods on this node that have not finished, in all namespaces.")

// reportSetup reports the number of pods, the images of system workloads, and the commands of add-ons. Those of static
// pods are known from their manifests.
func (c *checker) reportSetup(r *check.Report, pods []*corev1.Pod) {
	active := slices.DeleteFunc(slices.Clone(pods), kubestatus.HasFinished)
	activePods.Set(r, float64(len(active)))

	// During a rollout the newest pod counts.
	slices.SortStableFunc(active, func(a, b *corev1.Pod) int { return a.CreationTimestamp.Compare(b.CreationTimestamp.Time) })
	setup := map[string]string{} // by the subject of the fact
	for _, pod := range active {
		_, workload, hasWorkload := strings.Cut(workloadOf(pod), "/")
		if !c.isSystemPod(pod) || !hasWorkload {
			continue
		}
		isAddon := c.programOf(pod) != addon.Unknown
		for i := range pod.Spec.Containers {
			container := &pod.Spec.Containers[i]
			name := path.Join(slices.Compact([]string{workload, container.Name})...)
			setup[change.Subject(change.Image, name)] = container.Image
			if isAddon {
				setup[change.Subject(change.Command, name)] = commandOf(container)
			}
		}
	}
	for subject, value := range setup {
		r.Fact(health.Setup, subject, value)
	}
}

// commandOf returns the name of a container and those of its flags. Their values may be secret.
func commandOf(container *corev1.Container) string {
	var flags []string
	for _, word := range slices.Concat(container.Command, container.Args) {
		if name, _, _ := strings.Cut(word, "="); strings.HasPrefix(name, "--") && !strings.ContainsAny(name, " \t\n") {
			flags = append(flags, name)
		}
	}
	slices.Sort(flags)
	return strings.Join(slices.Insert(slices.Compact(flags), 0, container.Name), " ")
}

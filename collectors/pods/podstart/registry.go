package podstart

import (
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/containers"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/kubestatus"
)

// pullErrorOf is empty if the status has no error. Before Kubernetes 1.32 it has none during the backoff.
func pullErrorOf(pod *corev1.Pod) string {
	container := findFailedPull(pod)
	if container == nil {
		return ""
	}
	waiting := container.State.Waiting
	if waiting.Reason != kubestatus.PullBackOff {
		return waiting.Message
	}
	_, message, _ := strings.Cut(waiting.Message, `": `)
	return strings.TrimPrefix(message, "ErrImagePull: ")
}

func registryOf(image string) string {
	registry, _, _ := strings.Cut(containers.RepositoryOf(image), "/")
	return registry
}

func failedRepository(pod *corev1.Pod) string {
	return containers.RepositoryOf(findFailedPull(pod).Image)
}

// judgePulls reports the registries that fail, and a node that cannot store images.
func judgePulls(r *check.Report, node *check.Subject, pods group, all []*corev1.Pod) {
	// One image may be too large for a healthy disk.
	if unstored := pods.withPullError(diskError.MatchString); unstored.count(failedRepository) > 1 {
		unstored.attribute(fault.PodStart)
		node.Critical("get no images: %s (%v)", Quote(unstored[0].pullError), unstored).
			Is(fault.ImagesUnstored).Blames(fault.FullDisk, unstored[0].Spec.NodeName)
	}
	failing := map[string]group{}
	for _, p := range pods {
		// Images named localhost/... are loaded, and have no registry.
		if registry := registryOf(findFailedPull(p.Pod).Image); registry != "" && registry != "localhost" {
			failing[registry] = append(failing[registry], p)
		}
	}
	for registry, pods := range failing {
		failing[registry] = blockedByRegistry(pods, hasPulledFrom(registry, all))
	}
	for _, registry := range namesToReport(r, "failing registries", failing) {
		pods := failing[registry]
		pods.attribute(fault.Registry)
		r.About(registry, "registry "+registry).Of(fault.RegistryKind).Breaks(fault.Registry).
			Critical("does not deliver images: %s (%v)", Quote(pods[0].pullError), pods)
	}
}

// namesToReport returns the names of the first groups that have pods.
func namesToReport(r *check.Report, things string, groups map[string]group) []string {
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(groups)), func(name string) bool { return len(groups[name]) == 0 })
	return check.AtMost(r, maxGroups, things, names)
}

func (g group) withPullError(matches func(string) bool) group {
	return g.filter(func(p *waitingPod) bool { return matches(p.pullError) })
}

// blockedByRegistry returns the pods whose errors no wrong name, tag or pull secret explains.
func blockedByRegistry(pods group, hasWorked bool) group {
	if failed := pods.withPullError(registryError.MatchString); len(failed) > 0 {
		return failed
	}
	unanswered := pods.withPullError(connectionError.MatchString)
	isNoTypo := hasWorked || unanswered.count(failedRepository) > 1
	if len(unanswered) > 0 && isNoTypo {
		return unanswered
	}
	// Many registries also refuse the login if a repository does not exist.
	denied := pods.withPullError(loginError.MatchString)
	if denied.count(failedRepository) > 2 && denied.count(namespaceOf) > 1 {
		return denied
	}
	return nil
}

// hasPulledFrom reports whether a container has an image from a registry. The ID of an image that was
// loaded from a file does not name its repository.
func hasPulledFrom(registry string, pods []*corev1.Pod) bool {
	for _, pod := range pods {
		for i := range pod.Status.ContainerStatuses {
			container := &pod.Status.ContainerStatuses[i]
			if strings.HasPrefix(container.ImageID, registry+"/") && containers.RepositoryOf(container.ImageID) == containers.RepositoryOf(container.Image) {
				return true
			}
		}
	}
	return false
}

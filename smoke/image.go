package smoke

import (
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/grapevine-mesh/grapevine/internal/containers"
	"github.com/grapevine-mesh/grapevine/internal/kubestatus"
)

// pullPolicy returns the policy of the pods. The names under which Grapevine is loaded on nodes are never pulled,
// whatever the settings say: the image would be somebody else's.
func (s *Settings) pullPolicy() corev1.PullPolicy {
	switch containers.RepositoryOf(s.Image) {
	case containers.Repository, containers.FormerRepository:
		return corev1.PullNever
	}
	return corev1.PullPolicy(s.PullPolicy)
}

// maxListedImages is how many of its images a kubelet lists in its Node by default.
const maxListedImages = 50

// needsFormerImage reports whether a node may have the default image only under its former name.
func needsFormerImage(n *corev1.Node) bool {
	var repositories []string
	for _, image := range n.Status.Images {
		if slices.Contains(image.Names, containers.DefaultImage) {
			return false
		}
		for _, name := range image.Names {
			repositories = append(repositories, containers.RepositoryOf(name))
		}
	}
	return slices.Contains(repositories, containers.FormerRepository) || len(n.Status.Images) >= maxListedImages
}

// chooseImage switches to the former name of the default image if a node of the run needs that. Newer images have
// both names.
func (r *run) chooseImage(candidates []candidate) {
	needsFormer := func(c candidate) bool { return c.needsFormerImage && slices.Contains(r.report.Nodes, c.name) }
	if r.settings.Image == containers.DefaultImage && slices.ContainsFunc(candidates, needsFormer) {
		r.settings.Image = containers.FormerImage
	}
}

// preventForcedPull avoids the former name in a cluster that overrides the pull policy, as the admission plugin
// AlwaysPullImages does.
func (r *run) preventForcedPull(ctx context.Context) verdict {
	if containers.RepositoryOf(r.settings.Image) != containers.FormerRepository {
		return verdict{}
	}
	var admitted corev1.Pod
	v := r.createObject(ctx, dryRunPodResource, r.podObject("dry-run", roleServer, "", Task{}), &admitted)
	for _, c := range admitted.Spec.Containers {
		if c.Name == containerName && c.ImagePullPolicy != corev1.PullNever {
			r.settings.Image = containers.DefaultImage
		}
	}
	return v
}

// lacksLoadedImage reports whether a pod waits for an image that is not on its node and must not be pulled.
func lacksLoadedImage(p *corev1.Pod) bool {
	waiting := smokeContainer(p).State.Waiting
	return waiting != nil && waiting.Reason == kubestatus.NeverPull
}

package pods

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/grapevine-mesh/grapevine/collectors/pods/podstart"
	"github.com/grapevine-mesh/grapevine/internal/kubestatus"
	"github.com/grapevine-mesh/grapevine/internal/node/nodepods"
)

// trimPod returns a copy with only what the check uses, to save memory. The informer may pass a copy
// again, which has to stay the same.
func (c *checker) trimPod(pod *corev1.Pod) *corev1.Pod {
	trimmed := &corev1.Pod{}
	trimmed.Name = pod.Name
	trimmed.Namespace = pod.Namespace
	trimmed.UID = pod.UID
	trimmed.ResourceVersion = pod.ResourceVersion
	trimmed.CreationTimestamp = pod.CreationTimestamp
	trimmed.DeletionTimestamp = pod.DeletionTimestamp
	trimmed.Labels = keepKey(pod.Labels, c.Label)
	trimmed.Annotations = keepKey(pod.Annotations, corev1.MirrorPodAnnotationKey)
	trimmed.Spec.Resources = &corev1.ResourceRequirements{Limits: corev1.ResourceList{corev1.ResourceMemory: memoryLimit(pod)}}
	for _, volume := range pod.Spec.Volumes {
		if podstart.ClaimName(pod, &volume) != "" {
			trimmed.Spec.Volumes = append(trimmed.Spec.Volumes, volume)
		}
	}
	podstart.Keep(trimmed, pod)
	if kubestatus.HasFinished(pod) {
		trimmed.Status.Phase = pod.Status.Phase
	}
	if c.isSystemPod(pod) {
		trimmed.Status = pod.Status
		trimmed.Labels = pod.Labels
		trimmed.Spec.Containers = trimContainers(pod.Spec.Containers)
		trimmed.Spec.Volumes = pod.Spec.Volumes
		trimmed.Spec.PriorityClassName = pod.Spec.PriorityClassName
		trimmed.OwnerReferences = pod.OwnerReferences
	}
	return trimmed
}

// trimContainers keeps what tells which program a container runs.
func trimContainers(containers []corev1.Container) (kept []corev1.Container) {
	for i := range containers {
		whole := &containers[i]
		kept = append(kept, corev1.Container{Name: whole.Name, Image: whole.Image, Command: whole.Command, Args: whole.Args, SecurityContext: whole.SecurityContext})
	}
	return kept
}

func keepKey(all map[string]string, key string) map[string]string {
	if value, found := all[key]; found {
		return map[string]string{key: value}
	}
	return nil
}

// memoryLimit returns the limit of the pod or the sum of those of its containers, and zero if there is none.
func memoryLimit(pod *corev1.Pod) resource.Quantity {
	if pod.Spec.Resources != nil {
		if limit, found := pod.Spec.Resources.Limits[corev1.ResourceMemory]; found {
			return limit
		}
	}
	var total resource.Quantity
	for i := range pod.Spec.Containers {
		limit, found := pod.Spec.Containers[i].Resources.Limits[corev1.ResourceMemory]
		if !found {
			return resource.Quantity{}
		}
		total.Add(limit)
	}
	return total
}

// indexPods describes trimmed pods for other checks.
func (c *checker) indexPods(pods []*corev1.Pod) map[string]nodepods.Pod {
	byUID := make(map[string]nodepods.Pod, len(pods))
	for _, pod := range pods {
		entry := nodepods.Pod{
			Namespace:   pod.Namespace,
			Name:        pod.Name,
			MemoryLimit: pod.Spec.Resources.Limits.Memory().Value(),
			Breaks:      c.brokenBy(pod),
		}
		for i := range pod.Spec.Volumes {
			if claim := podstart.ClaimName(pod, &pod.Spec.Volumes[i]); claim != "" {
				entry.Claims = append(entry.Claims, claim)
			}
		}
		byUID[podstart.LocalUID(pod)] = entry
	}
	return byUID
}

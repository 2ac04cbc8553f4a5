package podstart

import (
	"cmp"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/grapevine-mesh/grapevine/internal/addon"
	"github.com/grapevine-mesh/grapevine/internal/kubestatus"
)

// stage is where a pod is on its way to running.
type stage int

const (
	unhindered   stage = iota // it runs, has ended, or waits for something of its own, such as an init container
	noStatus                  // the kubelet has not reported on it
	refused                   // the kubelet has not admitted it
	creating                  // it waits for volumes, its sandbox or the first pull: the status does not tell which
	pullFailed                // an image could not be pulled
	createFailed              // the runtime could not create or start a container
)

func stageOf(pod *corev1.Pod) stage {
	switch {
	case isRefused(pod):
		return refused
	case pod.DeletionTimestamp != nil, pod.Status.Phase == corev1.PodFailed, pod.Status.Phase == corev1.PodSucceeded:
		return unhindered
	case findFailedPull(pod) != nil:
		return pullFailed
	case findWaiting(pod, "CreateContainerError", "RunContainerError") != nil:
		return createFailed
	case isCreating(pod):
		return creating
	case hasNoStatus(pod):
		return noStatus
	}
	return unhindered
}

// isRefused leaves out a node that shuts down or is short of resources, which the check kubelet reports.
func isRefused(pod *corev1.Pod) bool {
	isExpected := pod.Status.Reason == "NodeShutdown" || pod.Status.Reason == "Evicted"
	return pod.Status.Phase == corev1.PodFailed && strings.HasPrefix(pod.Status.Message, "Pod was rejected") && !isExpected
}

func isCreating(pod *corev1.Pod) bool {
	if sandbox := kubestatus.PodCondition(pod, corev1.PodReadyToStartContainers); sandbox.Type != "" {
		return sandbox.Status == corev1.ConditionFalse
	}
	// Kubernetes before 1.29 does not have the condition.
	return pod.Status.PodIP == "" && findWaiting(pod, "ContainerCreating", "PodInitializing") != nil
}

func hasNoStatus(pod *corev1.Pod) bool {
	_, isStatic := pod.Annotations[corev1.MirrorPodAnnotationKey]
	return pod.Status.Phase == corev1.PodPending && pod.Status.StartTime == nil && len(pod.Status.ContainerStatuses) == 0 && !isStatic
}

func findFailedPull(pod *corev1.Pod) *corev1.ContainerStatus {
	return findWaitingFunc(pod, kubestatus.IsDownloadFailure)
}

// findWaiting returns the first container that waits for one of these reasons, or nil.
func findWaiting(pod *corev1.Pod, reasons ...string) *corev1.ContainerStatus {
	return findWaitingFunc(pod, func(reason string) bool { return slices.Contains(reasons, reason) })
}

func findWaitingFunc(pod *corev1.Pod, matches func(reason string) bool) *corev1.ContainerStatus {
	for _, containers := range [][]corev1.ContainerStatus{pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses} {
		for i := range containers {
			if waiting := containers[i].State.Waiting; waiting != nil && matches(waiting.Reason) {
				return &containers[i]
			}
		}
	}
	return nil
}

// waitingSince returns when the pod last made progress.
func waitingSince(pod *corev1.Pod) time.Time {
	if sandbox := kubestatus.PodCondition(pod, corev1.PodReadyToStartContainers); sandbox.Type != "" {
		return sandbox.LastTransitionTime.Time
	}
	if scheduled := kubestatus.PodCondition(pod, corev1.PodScheduled); scheduled.Type != "" {
		return scheduled.LastTransitionTime.Time
	}
	return pod.CreationTimestamp.Time
}

// LocalUID returns the UID by which the kubelet knows a pod. A static pod has another one in the API.
func LocalUID(pod *corev1.Pod) string {
	return cmp.Or(pod.Annotations[corev1.MirrorPodAnnotationKey], string(pod.UID))
}

// ClaimName is empty for a volume without a PersistentVolumeClaim.
func ClaimName(pod *corev1.Pod, volume *corev1.Volume) string {
	switch {
	case volume.PersistentVolumeClaim != nil:
		return volume.PersistentVolumeClaim.ClaimName
	case volume.Ephemeral != nil:
		return pod.Name + "-" + volume.Name
	}
	return ""
}

// applicationOf is the same for all pods of an application, also of its earlier revisions and runs.
func applicationOf(pod *corev1.Pod) string {
	owner := metav1.GetControllerOfNoCopy(pod)
	if owner == nil {
		return pod.Namespace + "/" + pod.Name
	}
	name := owner.Name
	// Deployments and CronJobs add a hash or a time to their names.
	hasSuffix := owner.Kind == "ReplicaSet" || owner.Kind == "Job"
	if end := strings.LastIndex(name, "-"); hasSuffix && end > 0 {
		name = name[:end]
	}
	return pod.Namespace + "/" + name
}

// mayLackOwnVolume reports whether a pod needs something that its owner may have forgotten, such as a Secret.
func mayLackOwnVolume(pod *corev1.Pod) bool {
	return slices.ContainsFunc(pod.Spec.Volumes, func(v corev1.Volume) bool {
		return v.EmptyDir == nil && v.DownwardAPI == nil && !strings.HasPrefix(v.Name, "kube-api-access-")
	})
}

// networkAnnotations ask a network plugin for particular networks, addresses or bandwidths.
var networkAnnotations = append(addon.Collect(func(a *addon.Addon) []string { return a.Annotations }),
	"kubernetes.io/ingress-bandwidth", "kubernetes.io/egress-bandwidth")

// minSandboxMemory is the memory limit, in bytes, below which runc itself may be killed.
const minSandboxMemory = 16 << 20

// peculiarity is something about a pod that can make its sandbox fail on a healthy node.
type peculiarity int

const (
	ordinary peculiarity = iota
	ownNetwork
	ownRuntime
	ownDevices
	ownLimits // or ports of the host
	ownKernelOptions
	lacksCertificate // of the CA, which a quota may keep out of a namespace
)

func peculiarityOf(pod *corev1.Pod) peculiarity {
	for key := range pod.Annotations {
		if slices.ContainsFunc(networkAnnotations, func(prefix string) bool { return strings.HasPrefix(key, prefix) }) {
			return ownNetwork
		}
	}
	spec := &pod.Spec
	security := cmp.Or(spec.SecurityContext, &corev1.PodSecurityContext{})
	memory := cmp.Or(spec.Resources, &corev1.ResourceRequirements{}).Limits.Memory().Value()
	hasTinyLimit := memory > 0 && memory < minSandboxMemory
	hasGroupWithoutUser := security.RunAsGroup != nil && security.RunAsUser == nil
	hasKernelOptions := len(security.Sysctls) > 0 || security.SELinuxOptions != nil || spec.HostUsers != nil || spec.SetHostnameAsFQDN != nil
	switch {
	case spec.RuntimeClassName != nil:
		return ownRuntime
	case len(spec.ResourceClaims) > 0:
		return ownDevices
	case hasTinyLimit:
		return ownLimits
	case hasGroupWithoutUser, hasKernelOptions:
		return ownKernelOptions
	}
	return ordinary
}

// Keep copies what a Tracker needs from a pod to its trimmed copy. That is little unless the pod waits.
func Keep(trimmed, pod *corev1.Pod) {
	trimmed.Spec.HostNetwork = pod.Spec.HostNetwork
	if stageOf(pod) == unhindered {
		trimmed.Status.StartTime = pod.Status.StartTime
		for i := range pod.Status.ContainerStatuses {
			container := &pod.Status.ContainerStatuses[i]
			images := corev1.ContainerStatus{Image: container.Image, ImageID: container.ImageID}
			trimmed.Status.ContainerStatuses = append(trimmed.Status.ContainerStatuses, images)
		}
		return
	}
	trimmed.OwnerReferences = pod.OwnerReferences
	trimmed.Status = pod.Status
	if isRefused(pod) { // there may be thousands
		return
	}
	limits := trimmed.Spec.Resources
	trimmed.Annotations = pod.Annotations
	trimmed.Spec = pod.Spec
	trimmed.Spec.Containers = nil
	trimmed.Spec.InitContainers = nil
	trimmed.Spec.Resources = limits
}

// Package kubestatus reads the status of Nodes and pods. Unlike package kube, it also builds on systems other than
// Linux, where make deploy may run.
package kubestatus

import (
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
)

// Reasons for which a container waits.
const (
	PullBackOff = "ImagePullBackOff"
	NeverPull   = "ErrImageNeverPull" // the node lacks an image whose pull policy is Never
)

// IsPullFailure reports whether the reason for which a container waits means that it does not get its image.
func IsPullFailure(reason string) bool {
	others := []string{NeverPull, "InvalidImageName", "ImageInspectError", "SignatureValidationFailed"}
	return IsDownloadFailure(reason) || slices.Contains(others, reason)
}

// IsDownloadFailure is true for those pull failures of which a registry can be the cause.
func IsDownloadFailure(reason string) bool {
	return reason == "ErrImagePull" || reason == PullBackOff || reason == "RegistryUnavailable"
}

// ReadyCondition returns the zero condition if the kubelet has not reported yet.
func ReadyCondition(node *corev1.Node) corev1.NodeCondition {
	for _, condition := range node.Status.Conditions {
		if condition.Type == corev1.NodeReady {
			return condition
		}
	}
	return corev1.NodeCondition{}
}

// PodCondition returns the zero condition if a pod does not have it.
func PodCondition(pod *corev1.Pod, name corev1.PodConditionType) corev1.PodCondition {
	for _, condition := range pod.Status.Conditions {
		if condition.Type == name {
			return condition
		}
	}
	return corev1.PodCondition{}
}

// EndedWithNode is the reason that runtimes give for a container that is gone without an exit, as after a reboot.
const EndedWithNode = "Unknown"

// HasStarted is false for a container that has failed to start. The kubelet gives that a start time in 1970.
func HasStarted(run *corev1.ContainerStateTerminated) bool { return run.StartedAt.Unix() > 0 }

// HasRecovered reports whether a container runs for so long that the reason of its last exit is probably gone.
func HasRecovered(now time.Time, container corev1.ContainerStatus) bool {
	current := container.State.Running
	last := container.LastTerminationState.Terminated
	if current == nil || last == nil || last.StartedAt.IsZero() {
		return false
	}
	lastRun := last.FinishedAt.Sub(last.StartedAt.Time)
	if !HasStarted(last) {
		lastRun = 0
	}
	return now.Sub(current.StartedAt.Time) > max(30*time.Second, 2*lastRun)
}

// HasFinished reports whether a pod has succeeded, or has failed for good.
func HasFinished(pod *corev1.Pod) bool {
	return pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed
}

// Package kubestatus reads the status of Nodes and pods. Unlike package kube, it also builds on systems other than
// Linux, where make deploy may run.
package kubestatus

import (
	"slices"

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

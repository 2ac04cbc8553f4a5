package kube

import "slices"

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

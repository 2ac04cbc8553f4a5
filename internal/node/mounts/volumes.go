package mounts

import (
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
)

// Volume is a volume that the kubelet has mounted for a pod.
type Volume struct {
	Name   string // of the PersistentVolume, or of the volume in the pod
	PodUID string
	Plugin string // of the kubelet, such as csi or iscsi
}

// The root directory of the kubelet can be anywhere, so only what is below it counts.
var (
	withFileSystem = lazy.MustCompile(`/pods/([^/]+)/volumes/[^/~]+~([^/]+)/([^/]+)`)
	rawBlock       = lazy.MustCompile(`/plugins/kubernetes\.io/([^/]+)/volumeDevices/publish/([^/]+)/([^/]+)$`)
	staged         = lazy.MustCompile(`/plugins/kubernetes\.io/csi/([^/]+\.[^/]+)/[^/]+/globalmount`)
)

const maxVolumeName = 60

// VolumeAt returns the volume that has a mount point.
func VolumeAt(point string) (Volume, bool) {
	if match := withFileSystem.FindStringSubmatch(point); match != nil {
		return Volume{PodUID: match[1], Plugin: match[2], Name: text.Clip(match[3], maxVolumeName)}, true
	}
	if match := rawBlock.FindStringSubmatch(point); match != nil {
		return Volume{Plugin: match[1], Name: text.Clip(match[2], maxVolumeName), PodUID: match[3]}, true
	}
	return Volume{}, false
}

// DriverAt returns the CSI driver that has staged a volume at a mount point, or nothing.
func DriverAt(point string) string {
	if match := staged.FindStringSubmatch(point); match != nil {
		return match[1]
	}
	return ""
}

// IsForPods reports whether the kubelet has made a mount for pods: a volume, a part of one, or a step towards one.
func IsForPods(point string) bool {
	return strings.Contains(point, "/plugins/kubernetes.io/") || strings.Contains(point, "/volume-subpaths/") || withFileSystem.MatchString(point)
}

package podstart

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
)

func TestObstacleOfOnePod(t *testing.T) {
	const pull = "pull"
	const mount = `MountVolume.SetUp failed for volume "data" : `
	for _, test := range []struct {
		reason, message string
		hasRuntimeClass bool
		want            ObstacleKind
	}{
		{pull, "pull access denied, repository does not exist or may require authorization", false, ImageDenied},
		{pull, "reading manifest 9 in registry.example.com/shop: manifest unknown", false, ImageNotFound},
		{pull, "429 Too Many Requests", false, RegistryFails},
		{pull, "dial tcp 10.0.0.1:443: i/o timeout", false, RegistryUnknown},
		{pull, "write /var/lib/containerd/data: no space left on device", false, NodeFails},
		{mountFailed, mount + "'fsck' found errors on device /dev/sdb but could not correct them", false, DamagedVolume},
		{mountFailed, mount + "failed to sync secret cache: timed out waiting for the condition", false, NodeFails},
		{mountFailed, mount + "mount.nfs: Connection timed out", false, StorageFails},
		{mountFailed, mount + "rpc error: code = Internal", false, MountFails},
		{sandboxFailed, `failed to get sandbox runtime: no runtime for "gvisor" is configured`, true, OwnSetting},
		{sandboxFailed, "failed to setup network for sandbox: plugin failed", true, NoNetwork},
		{sandboxFailed, "failed to create shim task", true, UnusualPod},
		{sandboxFailed, "failed to create shim task", false, NodeFails},
	} {
		waiting := corev1.ContainerStateWaiting{Reason: "ContainerCreating"}
		if test.reason == pull {
			waiting = corev1.ContainerStateWaiting{Reason: "ErrImagePull", Message: test.message}
		}
		pod := &corev1.Pod{}
		pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Image: "registry.example.com/shop:9", State: corev1.ContainerState{Waiting: &waiting}}}
		if test.hasRuntimeClass {
			pod.Spec.RuntimeClassName = new("gvisor")
		}
		if got := FindObstacle(pod, []corev1.Event{{Reason: test.reason, Message: test.message}}); got.Kind != test.want {
			t.Errorf("%s: got the kind %d, want %d", test.message, got.Kind, test.want)
		}
	}
}

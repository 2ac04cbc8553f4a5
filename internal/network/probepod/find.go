package probepod

import (
	"os"
	"path"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/distro"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
)

// socketInPod is below the directory that the kubelet has for a pod.
const socketInPod = "volumes/kubernetes.io~empty-dir/grapevine-probe/socket"

// Find connects to the probe pod of this node, and returns nil if none runs. Only one namespace counts, because a pod
// that poses as the probe pod could make the node look broken. The names of the kubelet's log directories,
// NAMESPACE_NAME_UID, tell the namespace without an API server.
func Find(files nodefiles.Files, namespace string) *Pod {
	for _, logs := range files.Glob(files.PodLogs() + "/" + namespace + "_*-probe-*") {
		uid := logs[strings.LastIndex(logs, "_")+1:]
		for _, root := range append([]string{files.KubeletDirectory()}, distro.KubeletDirectories()...) {
			// Only the directory is resolved: the pod controls the links below it.
			socket := path.Join(files.ResolvedPath(path.Join(root, "pods", uid)), socketInPod)
			if _, err := nodefiles.UseLocal(files, socket, os.Lstat); err != nil {
				continue
			}
			if pod, err := Connect(socket); err == nil {
				return pod
			}
		}
	}
	return nil
}

package nodefiles

import (
	"os"
	"strings"
	"testing"

	"github.com/grapevine-mesh/grapevine/test/try"
)

func TestPathsOfAProcess(t *testing.T) {
	files := process("etcd", "0::/kubepods/pod"+staticUID+"/1", []string{"etcd"}, nil)
	files["/proc/4711/mountinfo"] = `1 0 0:90 / / rw - overlay overlay rw
2 1 8:1 / /rootfs rw - ext4 /dev/sda1 rw
3 2 8:2 / /rootfs/mnt/volume rw - ext4 /dev/sda2 rw
4 1 8:2 /my\040data /data rw - ext4 /dev/sda2 rw
5 1 8:1 /etc/ca.crt//deleted /ca.crt ro - ext4 /dev/sda1 rw
6 1 8:1 /disk /var/lib/etcd rw - ext4 /dev/sda1 rw
7 1 8:3 / /unknown rw - ext4 /dev/sda3 rw
`
	files["/proc/self/mountinfo"] = ""
	node := newNode(t, files)
	own := `1 0 8:1 /etc /e rw - ext4 /dev/sda1 rw
2 1 8:1 / ROOT rw - ext4 /dev/sda1 rw
3 2 8:2 / ROOT/mnt/volume rw - ext4 /dev/sda2 rw
4 2 8:1 /disk ROOT/var/lib/etcd rw - ext4 /dev/sda1 rw
`
	try.Must(t, os.WriteFile(node.Path("/proc/self/mountinfo"), []byte(strings.ReplaceAll(own, "ROOT", node.Root)), 0o600))
	try.Must(t, os.Symlink("/data", node.Path("/proc/4711/cwd")))
	etcd := node.runningCommands("etcd")[0]
	for path, want := range map[string]string{
		"/rootfs/etc/hosts":        "/etc/hosts",
		"/rootfs/mnt/volume/pki/a": "/mnt/volume/pki/a",
		"/data/":                   "/mnt/volume/my data",
		"default.etcd":             "/mnt/volume/my data/default.etcd",
		"/database":                "/database",
		"/ca.crt":                  "/etc/ca.crt",
		"/var/lib/etcd/member":     "/var/lib/etcd/member",
		"/unknown/a":               "/unknown/a",
		"":                         "",
	} {
		if got := etcd.onNode(path); got != want {
			t.Errorf("%q is at %q, want %q", path, got, want)
		}
	}
}

func TestPathsOfAManifest(t *testing.T) {
	node := newNode(t, map[string]string{
		"/etc/kubernetes/manifests/kube-scheduler-pod.yaml": `spec:
  containers: [{command: [hyperkube, kube-scheduler, --config=/in/config], volumeMounts: [{name: v, mountPath: /in/, subPath: "7"}]}]
  volumes: [{name: v, hostPath: {path: /revisions}}]`,
		"/revisions/7/config": "{leaderElection: {resourceNamespace: own}, clientConnection: {kubeconfig: /in/login}}",
		"/revisions/7/login":  "",
	})
	if instance, err := node.StaticPod("kube-scheduler"); instance.Flags["leader-elect-resource-namespace"] != "own" {
		t.Errorf("%v, %v", instance, err)
	}
	if path, _ := node.KubeconfigOf("kube-scheduler"); path != "/revisions/7/login" {
		t.Errorf("the kubeconfig is %q", path)
	}
}

package nodefiles

import (
	"errors"
	"fmt"
	"os"
	"testing"

	"github.com/grapevine-mesh/grapevine/test/try"
)

func TestContainerThatRunsAProgram(t *testing.T) {
	const none = ""
	for container, want := range map[string]string{
		`command: [/go-runner], args: [--log-file=/var/log/etcd, /usr/bin/etcd, --a=1]`:          "map[a:1]",
		`name: etcd, command: [/own-launcher, etcd, --a, "1"]`:                                   "map[a:1]",
		`image: "example.org:5000/etcd:3", args: [--a=1]`:                                        "map[a:1]",
		`command: [sh, -c, "mkfifo /p; (tee /log </p &); exec etcd --a > /p 2>&1"]`:              "map[a:true]",
		`command: [bash, -ec], args: ["etcd --version\n# it's\nA=1 nice -n -9 etcd \\\n --a=1"]`: "map[a:1]",
		`command: [etcd, "--a=$(A)", "--b=$(IP)"], env: [{name: A, value: "1"}, {name: IP}]`:     "map[a:1]",
		`name: etcd, command: [sh, -c, "echo saving etcd; exec tar c /var/lib/etcd"]`:            none,
		`command: [sh, -c, "exec etcd grpc-proxy start"]`:                                        none,
		`command: [backup, --name, etcd]`:                                                        none,
		`image: etcd, command: [sleep, infinity]`:                                                none,
		`command: [sh, -c]`: none,
	} {
		node := newNode(t, map[string]string{"/etc/kubernetes/manifests/pod": "spec: {containers: [{" + container + "}]}"})
		try.Must(t, node.readManifests()[0].err)
		commands, err := node.manifestCommands("etcd")
		got := none
		for _, c := range commands {
			got += fmt.Sprint(c.flags)
		}
		if got != want || err != nil {
			t.Errorf("%s: %q, want %q; %v", container, got, want, err)
		}
	}
}

const schedulerPod = "{\n\t\"metadata\": {\"name\": \"s\"},\n\t\"spec\": {\"containers\": [{\"command\": [\"kube-scheduler\"]}]}\n}"

func TestFilesThatTheKubeletRuns(t *testing.T) {
	for _, c := range []struct {
		staticPodPath string
		files         []string
		want          int
	}{
		{"", []string{"/etc/kubernetes/manifests/kube-scheduler.manifest"}, 1},
		{"/pods/", []string{"/pods/10-control-plane.json"}, 1},
		{"/pods/one.yml", []string{"/pods/one.yml"}, 1},
		{"pods", []string{"/var/lib/kubelet/pods/s"}, 1},
		{"/pods", []string{"/pods/s.yaml", "/pods/s.yaml.bak"}, 1},
		{"/pods", []string{"/pods/.s.yaml", "/pods/old/s.yaml", "/etc/kubernetes/manifests/kube-scheduler.yaml"}, 0},
	} {
		files := map[string]string{"/var/lib/kubelet/config.yaml": "staticPodPath: " + c.staticPodPath, "/pods/README": "{"}
		for _, file := range c.files {
			files[file] = schedulerPod
		}
		if commands, err := newNode(t, files).manifestCommands("kube-scheduler"); len(commands) != c.want || err != nil {
			t.Errorf("%+v: %d, %v", c, len(commands), err)
		}
	}
}

func TestEditedManifestIsReadAgain(t *testing.T) {
	const file = "/etc/kubernetes/manifests/pod"
	node := newNode(t, map[string]string{file: schedulerPod})
	_, err := node.StaticPod("kube-scheduler")
	try.Must(t, err)
	try.Must(t, os.WriteFile(node.Path(file), []byte("spec: {}"), 0o600))
	if _, err := node.StaticPod("kube-scheduler"); !errors.Is(err, ErrAbsent) {
		t.Error(err)
	}
}

func TestInstallersWithTheSamePaths(t *testing.T) {
	const kubeconfig, manifest = "/var/lib/kubelet/kubeconfig", "/etc/kubernetes/manifests/s"
	for want, paths := range map[string][]string{
		"managed worker":      {kubeconfig},
		" server":             {kubeconfig, manifest},
		"kops worker":         {kubeconfig, "/opt/kops/bin"},
		"kops server":         {kubeconfig, "/opt/kops/bin", manifest},
		"openshift worker":    {kubeconfig, "/etc/kubernetes/kubelet.conf", "/etc/machine-config-daemon/x"},
		"openshift server":    {kubeconfig, "/etc/kubernetes/kubelet.conf", "/etc/machine-config-daemon/x", manifest},
		"bottlerocket worker": {"/etc/kubernetes/kubelet/kubeconfig"},
	} {
		files := map[string]string{}
		for _, path := range paths {
			files[path] = schedulerPod
		}
		node := newNode(t, files)
		try.Must(t, node.HasKubelet())
		labels := node.Installation().LabelValues()
		if got := labels[0] + " " + labels[1]; got != want {
			t.Errorf("%q, want %q", got, want)
		}
		if got := node.Kubeconfigs("").Kubelet; len(got) != 1 || got[0] != paths[0] {
			t.Errorf("%s: kubeconfigs %v", want, got)
		}
	}
}

package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/grapevine-mesh/grapevine/test/try"
)

func newNode(name string, ready corev1.ConditionStatus) corev1.Node {
	var node corev1.Node
	node.Name = name
	node.Status.Conditions = []corev1.NodeCondition{{Type: corev1.NodeReady, Status: ready}}
	node.Status.NodeInfo = corev1.NodeSystemInfo{Architecture: "amd64", BootID: "boot-" + name, ContainerRuntimeVersion: "containerd://2.1.4"}
	return node
}

// standIn puts a script into PATH, and returns the file to which it prints.
func standIn(t *testing.T, program, script string) (log string) {
	path := filepath.Join(t.TempDir(), program)
	try.Must(t, os.WriteFile(path, []byte("#!/bin/sh\nexec 3>&1 >>\"$0.log\"\n"+script), 0o700))
	t.Setenv("PATH", filepath.Dir(path)+":"+os.Getenv("PATH"))
	return path + ".log"
}

// standInSSH replaces ssh by a script. It gets the host as $1, and the remote command as $2.
func standInSSH(t *testing.T, run string) (log string) {
	return standIn(t, "ssh", `shift $(($# - 2)); case $2 in cat*) echo boot-$1 >&3 ;; *) `+run+` ;; esac`)
}

func readFile(t *testing.T, path string) string {
	content, err := os.ReadFile(path)
	try.Must(t, err)
	return string(content)
}

func TestEachNodeGetsItsArchitecture(t *testing.T) {
	log := standInSSH(t, `cat >"$0.log.$1"`)
	built := smallImages(t, "a")
	nodes := []corev1.Node{newNode("amd64", corev1.ConditionTrue), newNode("arm64", corev1.ConditionTrue)}
	nodes[1].Status.NodeInfo.Architecture = "arm64"
	try.Must(t, loadImages(t.Context(), nil, nodes, built, "ssh"))
	for architecture, file := range built.files {
		if readFile(t, log+"."+architecture) != readFile(t, file) {
			t.Errorf("the node with %s has got another image", architecture)
		}
	}
}

func TestCommandFitsTheRuntime(t *testing.T) {
	built := smallImages(t, "a")
	for name, c := range map[string]struct{ runtime, kubelet, label, want string }{
		"k3s":                         {"containerd://2.1.4-k3s1", "v1.34.1+k3s1", "", "k3s ctr -n k8s.io images import -"},
		"k3s with Docker":             {"docker://28.0.1", "v1.34.1+k3s1", "", "docker load"},
		"k3s with another containerd": {"containerd://2.1.4", "v1.34.1+k3s1", "", "ctr -n k8s.io images import -"},
		"RKE2":                        {"containerd://2.1.4-k3s2", "v1.34.1+rke2r1", "", "/var/lib/rancher/rke2/bin/ctr --address /run/k3s/"},
		"k0s":                         {"containerd://1.7.28", "v1.34.1+k0s", "", "k0s ctr images import -"},
		"MicroK8s":                    {"containerd://1.7.28", "v1.34.1", "microk8s.io/cluster", "microk8s ctr images import -"},
		"CRI-O":                       {"cri-o://1.34.0", "v1.34.1", "", "podman load"},
	} {
		t.Run(name, func(t *testing.T) {
			log := standInSSH(t, `echo "$2"`)
			node := newNode("n1", corev1.ConditionTrue)
			node.Labels = map[string]string{c.label: "true"}
			node.Status.NodeInfo.ContainerRuntimeVersion = c.runtime
			node.Status.NodeInfo.KubeletVersion = c.kubelet
			try.Must(t, loadImages(t.Context(), nil, []corev1.Node{node}, built, "ssh"))
			if got := readFile(t, log); !strings.Contains(got, "; "+c.want) {
				t.Errorf("%s, want %s", got, c.want)
			}
		})
	}
}

func TestLocalClusters(t *testing.T) {
	built := images{files: map[string]string{"amd64": "FILE"}}
	for program, c := range map[string]struct{ providerID, profile, want string }{
		"kind":     {"kind://podman/my-lab/n1", "", "podman load image-archive --name=my-lab --nodes=n1 FILE\npodman load image-archive --name=my-lab --nodes=n2 FILE\n"},
		"k3d":      {"k3s://k3d-my-lab-server-0", "", "image import --cluster=my-lab FILE\n"},
		"minikube": {"", "my-lab", "image load --profile=my-lab FILE\n"},
	} {
		t.Run(program, func(t *testing.T) {
			nodes := []corev1.Node{newNode("n1", corev1.ConditionTrue), newNode("n2", corev1.ConditionTrue)}
			nodes[0].Spec.ProviderID = c.providerID
			nodes[0].Labels = map[string]string{"minikube.k8s.io/name": c.profile}
			t.Setenv("PATH", t.TempDir())
			t.Setenv("KIND_EXPERIMENTAL_PROVIDER", "")
			expectError(t, loadImages(t.Context(), nil, nodes, built, "ssh"), program+" is not in PATH")
			log := standIn(t, program, `echo $KIND_EXPERIMENTAL_PROVIDER "$@"`)
			try.Must(t, loadImages(t.Context(), nil, nodes, built, "ssh"))
			if got := readFile(t, log); got != c.want {
				t.Errorf("%q, want %q", got, c.want)
			}
		})
	}
}

func TestFailuresThatK3dOnlyLogs(t *testing.T) {
	nodes := []corev1.Node{newNode("n1", corev1.ConditionTrue), newNode("n10", corev1.ConditionTrue)}
	nodes[0].Spec.ProviderID = "k3s://k3d-my-lab-server-0"
	for line, want := range map[string][]bool{
		"failed to import images in node 'n10': no space": {false, true},
		"failed to copy image tar 'FILE' to tools node!":  {true, true},
		"failed to delete one or more tarballs":           {false, false},
	} {
		standIn(t, "k3d", `echo "ERRO[0002] `+line+`" >&2`)
		local := findLocalCluster(nodes)
		for i, node := range nodes {
			if err := local.load(t.Context(), node, "FILE"); (err != nil) != want[i] {
				t.Errorf("%s: %s: %v", line, node.Name, err)
			}
		}
	}
}

func TestNodesWithConditions(t *testing.T) {
	managed := func(name, manager, conditions string) corev1.Node {
		node := newNode(name, corev1.ConditionUnknown)
		fields := &metav1.FieldsV1{Raw: []byte(`{"f:status":{"f:conditions":{` + conditions + `}}}`)}
		node.ManagedFields = []metav1.ManagedFieldsEntry{{Manager: manager, FieldsV1: fields}}
		return node
	}
	const condition = `"k:{\"type\":\"KernelReady\"}":{".":{},"f:status":{},"f:type":{}}`
	nodes := []corev1.Node{managed("n1", "kubelet", condition), managed("n2", "grapevine", condition), managed("n3", "grapevine", "")}
	if got := nodesWithConditions(nodes); !slices.Equal(got, []string{"n2"}) {
		t.Error(got)
	}
}

func TestInvalidAddressesAreSkipped(t *testing.T) {
	node := newNode("n1", corev1.ConditionTrue)
	node.Status.Addresses = []corev1.NodeAddress{{Address: "-v"}, {Address: "a b"}, {Address: "2001:db8::1"}, {Address: "n1"}}
	if got := hostsOf(node); !slices.Equal(got, []string{"n1", "2001:db8::1"}) {
		t.Error(got)
	}
}

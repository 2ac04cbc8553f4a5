package nodefiles

import (
	"errors"
	"testing"
)

// MicroK8s has its flags in files, and all components but the container runtime in one program.
func TestMicroK8s(t *testing.T) {
	const snap = "/var/snap/microk8s/current/"
	files := map[string]string{
		snap + "args/kube-apiserver": "--cert-dir=${SNAP_DATA}/certs\n\n# Enable the aggregation layer\n--secure-port=16443\n",
		snap + "args/kube-scheduler": "--kubeconfig=${SNAP_DATA}/credentials/scheduler.config\n--leader-elect-lease-duration=60s\n",
		snap + "args/kubelet": "--kubeconfig=${SNAP_DATA}/credentials/kubelet.config\n" +
			"--container-runtime-endpoint=${SNAP_COMMON}/run/containerd.sock\n--cluster-dns=10.152.183.10\n--cluster-domain=cluster.local\n",
		snap + "credentials/kubelet.config":   "",
		snap + "credentials/scheduler.config": "",
		snap + "credentials/client.config":    "",
	}
	server := newNode(t, files)
	if i := server.Installation(); i.Installer != "microk8s" || !i.Server {
		t.Errorf("server: %+v", i)
	}
	instance, err := server.StaticPod("kube-apiserver")
	if err != nil || instance.Flags["secure-port"] != "16443" {
		t.Errorf("API server: %v, %v", instance, err)
	}
	if _, err := server.StaticPod("kube-scheduler"); err != nil {
		t.Errorf("scheduler: %v", err)
	}
	kubelet := server.Kubelet()
	if kubelet.ContainerRuntimeEndpoint != "/var/snap/microk8s/common/run/containerd.sock" || len(kubelet.ClusterDNS) != 1 {
		t.Errorf("kubelet: %+v", kubelet)
	}

	// A node that has joined as a worker keeps the files of the control plane.
	files[snap+"var/lock/clustered.lock"] = ""
	worker := newNode(t, files)
	if i := worker.Installation(); i.Installer != "microk8s" || i.Server {
		t.Errorf("worker: %+v", i)
	}
	for _, program := range []string{"kube-apiserver", "kube-scheduler"} {
		if instance, err := worker.StaticPod(program); !errors.Is(err, ErrAbsent) {
			t.Errorf("worker: %s: %v, %v", program, instance, err)
		}
	}
}

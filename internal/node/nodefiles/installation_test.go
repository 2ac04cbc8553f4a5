package nodefiles

import (
	"slices"
	"testing"

	"github.com/grapevine-mesh/grapevine/internal/distro"
)

func TestInstallation(t *testing.T) {
	const etcdctl = "etcdctl --cacert=/ca.pem --cert=/member.pem --key=/key.pem"
	for name, tc := range map[string]struct {
		files []string
		want  distro.Installation
	}{
		"nothing":         {nil, distro.Installation{Runtime: "containerd", EtcdService: true}},
		"kubeadm, worker": {[]string{"/etc/kubernetes/kubelet.conf"}, distro.Installation{Installer: "kubeadm", Runtime: "containerd"}},
		"kubeadm, server": {[]string{"/etc/kubernetes/kubelet.conf", "/etc/kubernetes/admin.conf"}, distro.Installation{Installer: "kubeadm", Server: true, Runtime: "containerd"}},
		"k3s, agent":      {[]string{"/var/lib/rancher/k3s/agent/kubelet.kubeconfig"}, distro.Installation{Installer: "k3s", Runtime: "containerd"}},
		"RKE2, server":    {[]string{"/var/lib/rancher/rke2/agent/kubelet.kubeconfig", "/etc/rancher/rke2/rke2.yaml"}, distro.Installation{Installer: "rke2", Server: true, Runtime: "containerd"}},
		"EKS":             {[]string{"/var/lib/kubelet/kubeconfig", "/run/crio/crio.sock"}, distro.Installation{Installer: "managed", Runtime: "crio"}},
		"Kubespray":       {[]string{"/etc/kubernetes/kubelet.conf", "/etc/etcd.env"}, distro.Installation{Installer: "kubeadm", Server: true, Runtime: "containerd", EtcdService: true, Etcdctl: etcdctl}},
	} {
		files := map[string]string{}
		for _, path := range tc.files {
			files[path] = ""
		}
		if _, ok := files["/etc/etcd.env"]; ok {
			files["/etc/etcd.env"] = "ETCD_CERT_FILE=/member.pem\nETCD_KEY_FILE=/key.pem\nETCD_TRUSTED_CA_FILE=/ca.pem\n"
		}
		got := newNode(t, files).Installation()
		if got != tc.want {
			t.Errorf("%s: %+v, want %+v", name, got, tc.want)
		}
		got.Pod = true
		sent := distro.ParseInstallation(func(label string) string { return got.LabelValues()[slices.Index(distro.InstallationLabels, label)] })
		if sent != got {
			t.Errorf("%s arrives as %+v", name, sent)
		}
	}
}

// The process of etcd says how it was installed if no file does, as while the kubelet stops a pod without a manifest.
func TestInstallationOfEtcdWithoutFiles(t *testing.T) {
	for cgroup, want := range map[string]distro.Installation{
		"0::/system.slice/etcd.service":    {Runtime: "containerd", Server: true, Etcdctl: "etcdctl", EtcdService: true},
		"0::/../../pod" + staticUID + "/1": {Runtime: "containerd", Server: true, Etcdctl: "crictl exec $(crictl ps -q --name '^etcd$') etcdctl"},
	} {
		if got := newNode(t, process("etcd", cgroup, []string{"etcd"}, nil)).Installation(); got != want {
			t.Errorf("%s: %+v, want %+v", cgroup, got, want)
		}
	}
}

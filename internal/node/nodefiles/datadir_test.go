package nodefiles

import (
	"slices"
	"strings"
	"testing"
)

// Kubernetes is found wherever k3s, RKE2 and k0s keep their data.
func TestDataDirectory(t *testing.T) {
	const kubeconfig = "/mnt/pool/agent/kubelet.kubeconfig"
	for name, c := range map[string]struct {
		files   map[string]string
		kubelet string
	}{
		"in the configuration file": {
			files:   map[string]string{"/etc/rancher/k3s/config.yaml": "token: secret\ndata-dir: /mnt/pool\n"},
			kubelet: kubeconfig,
		},
		"in a later configuration file": {
			files: map[string]string{
				"/etc/rancher/rke2/config.yaml":           "data-dir: /no\n",
				"/etc/rancher/rke2/config.yaml.d/90.yaml": "data-dir: /mnt/pool/\n",
			},
			kubelet: kubeconfig,
		},
		"as a flag, which overrides the file": {
			files: map[string]string{
				"/etc/rancher/k3s/config.yaml":          "data-dir: /no\n",
				"/etc/systemd/system/k3s-agent.service": "[Service]\nExecStart=/usr/local/bin/k3s \\\n    agent \\\n\t'--data-dir' \\\n\t'/mnt/pool' \\\n",
			},
			kubelet: kubeconfig,
		},
		"as a variable": {
			files: map[string]string{
				"/usr/lib/systemd/system/rke2-server.service": "[Service]\nEnvironmentFile=-/etc/default/%N\nExecStart=/usr/bin/rke2 server\n",
				"/etc/default/rke2-server":                    "RKE2_DATA_DIR=/mnt/pool\n",
			},
			kubelet: kubeconfig,
		},
		"of k0s": {
			files:   map[string]string{"/etc/systemd/system/k0sworker.service": "[Service]\nExecStart=/usr/local/bin/k0s worker --data-dir=/mnt/pool\n"},
			kubelet: "/mnt/pool/kubelet.conf",
		},
		"the usual one": {
			files:   map[string]string{"/etc/rancher/k3s/config.yaml": "cluster-init: true\n"},
			kubelet: "/var/lib/rancher/k3s/agent/kubelet.kubeconfig",
		},
	} {
		c.files[c.kubelet] = ""
		node := newNode(t, c.files)
		if got := node.Kubeconfigs("").Kubelet; !slices.Equal(got, []string{c.kubelet}) {
			t.Errorf("%s: %v", name, got)
		}
		wantMoved := ""
		if strings.HasPrefix(c.kubelet, "/mnt/pool") {
			wantMoved = "/mnt/pool"
		}
		if got := node.Installation().DataDir; got != wantMoved {
			t.Errorf("%s: the installation has %q", name, got)
		}
	}
}

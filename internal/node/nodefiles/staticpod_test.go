package nodefiles

import (
	"fmt"
	"strings"
	"testing"
)

func TestStaticPod(t *testing.T) {
	const manifest = "/etc/kubernetes/manifests/kube-scheduler.yaml"
	for name, c := range map[string]struct {
		files   map[string]string
		want    string // the flags as fmt prints them
		wantErr string
	}{
		"kubeadm": {
			files: map[string]string{manifest: "spec: {containers: [{command: [sidecar]}, {command: [kube-scheduler, --leader-elect, --v=2, --x=a=b]}]}"},
			want:  "map[leader-elect:true v:2 x:a=b]",
		},
		"RKE2": {
			files: map[string]string{
				"/var/lib/rancher/rke2/agent/pod-manifests/kube-scheduler.yaml": "spec: {containers: [{args: [kube-scheduler, --v=2]}]}",
			},
			want: "map[v:2]",
		},
		"a kubelet with another directory": {
			files: map[string]string{
				"/var/lib/kubelet/config.yaml":  "staticPodPath: /etc/pods\n",
				"/etc/pods/kube-scheduler.yaml": "spec: {containers: [{command: [kube-scheduler, --v=2]}]}",
			},
			want: "map[v:2]",
		},
		"k3s, without a manifest": {
			files: map[string]string{"/var/lib/rancher/k3s/server/cred/scheduler.kubeconfig": ""},
			want:  "map[]",
		},
		"a scheduler whose configuration file names its lease": {
			files: map[string]string{
				manifest:              "spec: {containers: [{command: [kube-scheduler, --config=/etc/scheduler.yaml, --leader-elect=true]}]}",
				"/etc/scheduler.yaml": "leaderElection: {leaderElect: false, resourceName: other, resourceNamespace: default}",
			},
			want: "map[config:/etc/scheduler.yaml leader-elect:true leader-elect-resource-name:other leader-elect-resource-namespace:default]",
		},
		"a scheduler whose configuration file is only in its container": {
			files: map[string]string{manifest: "spec: {containers: [{command: [kube-scheduler, --config=/etc/scheduler.yaml, --leader-elect=true]}]}"},
			want:  "map[config:/etc/scheduler.yaml]",
		},
		"a running service, whose secrets are left out": {
			files: process("kube-scheduler", "0::/system.slice/kube-scheduler.service",
				[]string{"/usr/bin/kube-scheduler", "--secure-port", "10260", "--token=secret"}, []string{"TOKEN=secret"}),
			want: "map[secure-port:10260]",
		},
		"a worker":        {want: "map[]", wantErr: "kube-scheduler is not on this node: it has no manifest"},
		"another program": {files: map[string]string{manifest: "spec: {containers: [{command: [etcd]}]}"}, want: "map[]", wantErr: manifest + " starts no kube-scheduler"},
		"not YAML":        {files: map[string]string{manifest: "{"}, want: "map[]", wantErr: manifest + " is not a manifest: "},
	} {
		instance, err := newNode(t, c.files).StaticPod("kube-scheduler")
		if fmt.Sprint(instance.Flags) != c.want || (err != nil) != (c.wantErr != "") || err != nil && !strings.HasPrefix(err.Error(), c.wantErr) {
			t.Errorf("%s: %v, %v", name, instance, err)
		}
	}
}

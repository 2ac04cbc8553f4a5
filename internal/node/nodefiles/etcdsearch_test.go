package nodefiles

import (
	"fmt"
	"strings"
	"testing"
)

func TestEtcdMembers(t *testing.T) {
	const manifests = "/etc/kubernetes/manifests/"
	listen := func(port string) string { return "--listen-client-urls=http://127.0.0.1:" + port }
	unit := func(flags string) string { return "[Service]\nExecStart=/usr/bin/etcd " + flags }
	pod := func(words ...string) string {
		return `spec: {containers: [{command: ["` + strings.Join(words, `", "`) + `"]}]}`
	}
	const staticPod = "0::/kubepods/pod" + staticUID + "/1"
	for name, c := range map[string]struct {
		running, files map[string]string
		want           string // a question mark follows a purpose that is a guess
	}{
		"Kubespray, while only the member for events runs": {
			running: process("etcd", "0::/system.slice/etcd-events.service", []string{"etcd", listen("2383")}, nil),
			files:   map[string]string{"/etc/etcd.env": "", enabledUnit("etcd-events"): unit(listen("2383"))},
			want:    "2379 etcd?, 2383 etcd for events",
		},
		"kOps, while only the member for events runs": {
			running: process("etcd", staticPod, []string{"etcd"}, []string{"ETCD_LISTEN_CLIENT_URLS=https://0.0.0.0:4002"}),
			files: map[string]string{
				manifests + "etcd-main.manifest":      pod("/etcd-manager", "--client-urls=https://__name__:4001"),
				manifests + "etcd-events.manifest":    pod("/etcd-manager", "--client-urls=https://__name__:4002"),
				manifests + "etcd-cilium.manifest":    pod("/etcd-manager", "--client-urls=https://api.example.org:4003"),
				manifests + "kube-apiserver.manifest": pod("kube-apiserver", "--etcd-servers=https://127.0.0.1:4001"),
			},
			want: "4001 etcd, 4003 etcd for cilium?, 4002 etcd for events",
		},
		"only the API server says which is which": {
			files: map[string]string{
				manifests + "a.yaml":   pod("etcd", listen("2379")),
				manifests + "b.yaml":   pod("etcd", listen("2479")),
				manifests + "c.yaml":   pod("etcd", listen("2579")),
				manifests + "api.yaml": pod("kube-apiserver", "--etcd-servers=http://localhost:2479", "--etcd-servers-overrides=/events#http://192.0.2.1:2479;http://127.0.0.1:2379"),
			},
			want: "2479 etcd, 2579 etcd for port 2579?, 2379 etcd for events",
		},
		"services that are no members": {
			files: map[string]string{
				enabledUnit("etcd"):        unit(listen("2479") + " --data-dir=/srv/releases"),
				enabledUnit("etcd-backup"): "[Service]\nEnvironment=ETCD_LISTEN_CLIENT_URLS=http://127.0.0.1:2479\nExecStart=/usr/bin/backup",
				enabledUnit("etcd-proxy"):  unit("grpc-proxy start --endpoints=127.0.0.1:2479"),
			},
			want: "2479 etcd?",
		},
		"a gateway": {files: map[string]string{enabledUnit("etcd"): unit("gateway start --endpoints=192.0.2.1:2379")}},
		"a broken manifest of a member that still runs": {
			running: process("etcd", staticPod, []string{"etcd", listen("2479")}, nil),
			files:   map[string]string{manifests + "etcd.yaml": "{", "/etc/kubernetes/admin.conf": ""},
			want:    "2479 etcd",
		},
	} {
		var found []string
		for _, m := range newNode(t, merge(c.running, c.files)).EtcdMembers() {
			found = append(found, fmt.Sprint(m.port(), " ", m.Purpose.Label(), map[bool]string{false: "?"}[m.Confirmed]))
		}
		if got := strings.Join(found, ", "); got != c.want {
			t.Errorf("%s: %s", name, got)
		}
	}
}

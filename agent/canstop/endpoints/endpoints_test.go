package endpoints

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
	"github.com/grapevine-mesh/grapevine/test/try"
)

const (
	kubelet = "/etc/kubernetes/kubelet.conf"
	haproxy = "/etc/haproxy/haproxy.cfg"
	nginx   = "/etc/nginx/nginx.conf"

	manifests = "/etc/kubernetes/manifests/"
	apiServer = manifests + "kube-apiserver.yaml"
)

// node has the content of files by path.
type node map[string]string

func (n node) write(t *testing.T) nodefiles.Files {
	root := t.TempDir()
	for path, content := range n {
		try.Must(t, os.MkdirAll(filepath.Dir(root+path), 0o700))
		try.Must(t, os.WriteFile(root+path, []byte(content), 0o600))
	}
	return nodefiles.Files{Root: root}
}

func kubeconfig(server string) string {
	return `{apiVersion: v1, kind: Config, current-context: c, contexts: [{name: c, context: {cluster: c}}],
  clusters: [{name: a, cluster: {server: "https://unused:1"}}, {name: c, cluster: {server: "https://` + server + `"}}]}`
}

func staticPod(command ...string) string {
	return `{apiVersion: v1, kind: Pod, metadata: {name: ` + command[0] + `}, spec: {containers: [{name: ` + command[0] + `, command: ["` + strings.Join(command, `", "`) + `"]}]}}`
}

func lookup(_ context.Context, name string) ([]string, error) {
	if name == "api.example" {
		return []string{"2001:db8::1", "203.0.113.1"}, nil
	}
	return nil, errors.New("no such host")
}

func describe(t *testing.T, f *Finder, files nodefiles.Files) string {
	var lines []string
	for _, fact := range f.Facts(t.Context(), files, files.Installation()) {
		lines = append(lines, fact.Subject+": "+fact.Value)
	}
	return strings.Join(lines, "\n")
}

func TestFacts(t *testing.T) {
	const (
		proxyVolume = "/var/lib/kubelet/pods/1/volumes/kubernetes.io~configmap/kube-proxy/kubeconfig.conf"
		oneBackend  = "listen api\n bind *:6443\n server one 203.0.113.1:6443 check"
	)
	local := kubeconfig("127.0.0.1:6443")
	for name, test := range map[string]struct {
		node node
		want string
	}{
		"no Kubernetes":       {node{}, ""},
		"a broken kubeconfig": {node{kubelet: "{"}, ""},
		"an address":          {node{kubelet: kubeconfig("203.0.113.1:6443"), haproxy: "listen a\nbind :6443\nserver a 203.0.113.9:1"}, "kubelet: 203.0.113.1:6443 203.0.113.1"},
		"IPv6 without a port": {node{kubelet: kubeconfig("[2001:db8::1]")}, "kubelet: [2001:db8::1]:443 2001:db8::1"},
		"a name in DNS":       {node{kubelet: kubeconfig("api.example:6443")}, "kubelet: api.example:6443 2001:db8::1 203.0.113.1"},
		"an unknown name":     {node{kubelet: kubeconfig("cp-1:6443")}, "kubelet: cp-1:6443 cp-1"},
		"a name in the hosts file": {node{kubelet: kubeconfig("api.example:6443"), "/etc/hosts": "#203.0.113.3 api.example\n203.0.113.2 cp-2 API.example\n"},
			"kubelet: api.example:6443 203.0.113.2"},

		"the pod of kube-proxy": {node{"/var/log/pods/kube-system_kube-proxy-x7k2p_1/kube-proxy/0.log": "", proxyVolume: kubeconfig("203.0.113.1:6443")},
			"kube-proxy: 203.0.113.1:6443 203.0.113.1"},
		"an application with its name": {node{"/var/log/pods/shop_kube-proxy-x7k2p_1/kube-proxy/0.log": "", proxyVolume: kubeconfig("203.0.113.1:6443")}, ""},
		"the service of kube-proxy":    {node{"/var/lib/kube-proxy/kubeconfig": kubeconfig("203.0.113.1:6443")}, "kube-proxy: 203.0.113.1:6443 203.0.113.1"},
		"components": {node{
			manifests + "kube-scheduler.yaml":          staticPod("kube-scheduler", "--kubeconfig=/etc/own.conf"),
			manifests + "kube-controller-manager.yaml": staticPod("kube-controller-manager"),
			"/etc/own.conf":                            kubeconfig("203.0.113.1:6443"),
			"/etc/kubernetes/scheduler.conf":           kubeconfig("203.0.113.9:6443"),
			"/etc/kubernetes/controller-manager.conf":  kubeconfig("203.0.113.2:6443"),
		}, "kube-controller-manager: 203.0.113.2:6443 203.0.113.2\nkube-scheduler: 203.0.113.1:6443 203.0.113.1"},
		"etcd": {node{apiServer: staticPod("kube-apiserver", "--advertise-address=203.0.113.2",
			"--etcd-servers=https://127.0.0.1:2379,https://203.0.113.1:2379", "--etcd-servers-overrides=/events#https://203.0.113.3:2381")},
			"apiserver: 203.0.113.2\nkube-apiserver: 127.0.0.1:2379,203.0.113.1:2379 127.0.0.1 203.0.113.1\nkube-apiserver events: 203.0.113.3:2381 203.0.113.3"},
		"etcd behind a proxy": {node{apiServer: staticPod("kube-apiserver", "--etcd-servers=https://localhost:2379"), haproxy: "listen a\nbind :2379\nserver a 203.0.113.1"},
			"kube-apiserver: localhost:2379 203.0.113.1"},

		"an unknown proxy":   {node{kubelet: local}, "kubelet: 127.0.0.1:6443"},
		"its own API server": {node{kubelet: local, apiServer: staticPod("kube-apiserver"), haproxy: oneBackend}, "kubelet: 127.0.0.1:6443 127.0.0.1"},
		"a proxy beside its API server": {node{kubelet: local, apiServer: staticPod("kube-apiserver", "--bind-address=203.0.113.2"), haproxy: oneBackend},
			"kubelet: 127.0.0.1:6443 203.0.113.1"},
		"k3s": {node{"/var/lib/rancher/k3s/agent/kubelet.kubeconfig": kubeconfig("127.0.0.1:6444"), "/etc/rancher/k3s/config.yaml": "server: https://203.0.113.1:6443"},
			"kubelet: 127.0.0.1:6444 *"},
		"a name with this node and another": {node{kubelet: kubeconfig("lb:6443"), "/etc/hosts": "127.0.0.1 lb\n203.0.113.2 lb", haproxy: oneBackend},
			"kubelet: lb:6443 203.0.113.1 203.0.113.2"},
		"HAProxy": {node{kubelet: local, haproxy: `
			frontend web
			  bind 127.0.0.2:6443,:80
			  default_backend web
			frontend api
			  bind 127.0.0.1:1,:::6443 v4v6
			  default_backend api
			backend api
			  server a ipv6@2001:db8::1:6443 check
			  server b 203.0.113.2:6443 disabled
			  # server c 203.0.113.3:6443
			  server d 203.0.113.4:6443 backup
			peers others
			  server e 203.0.113.5:1024
			backend web
			  server f 203.0.113.6:80`}, "kubelet: 127.0.0.1:6443 2001:db8::1 203.0.113.4"},
		"nginx": {node{kubelet: kubeconfig("localhost:6443"), nginx: `
			stream { server { listen 127.0.0.1:6443; proxy_pass api; } include streams/*.conf; }
			http { upstream web { server 203.0.113.9; } server { listen 8081; location / { proxy_pass http://web; } } }`,
			"/etc/nginx/streams/api.conf": "upstream api {\n least_conn;\n server [2001:db8::1]:6443;\n server 203.0.113.2:6443 down;\n}"},
			"kubelet: localhost:6443 2001:db8::1"},
		"nginx without an upstream": {node{kubelet: local, nginx: "stream{server{listen 6443;proxy_pass 203.0.113.1:6443;}}"}, "kubelet: 127.0.0.1:6443 203.0.113.1"},
		"nginx with a variable":     {node{kubelet: local, nginx: "stream{server{listen 6443;proxy_pass $name;}}"}, "kubelet: 127.0.0.1:6443"},
		"broken configurations":     {node{kubelet: local, nginx: "listen 6443; include nginx.conf; }", haproxy: "bind\nserver a\nfrontend a\nbind :6443\nuse_backend b"}, "kubelet: 127.0.0.1:6443"},
	} {
		t.Run(name, func(t *testing.T) {
			if diff := cmp.Diff(test.want, describe(t, &Finder{lookup: lookup}, test.node.write(t))); diff != "" {
				t.Errorf("-want +got:\n%s", diff)
			}
		})
	}
}

func TestAddressesHoldWhileDNSFails(t *testing.T) {
	files := node{kubelet: kubeconfig("api.example:6443")}.write(t)
	finder := &Finder{lookup: lookup}
	before := describe(t, finder, files)
	finder.lookup = func(context.Context, string) ([]string, error) { return nil, errors.New("timeout") }
	if after := describe(t, finder, files); after != before {
		t.Errorf("got %q, want %q", after, before)
	}
}

package advice

import (
	"maps"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/nodefiles"
)

// commands has what the words in steps stand for. An empty command says that the installation has
// none on purpose: the steps that need it are left out. In a command, {node} is the node, {runtime}
// the service of its container runtime, and {service} the one that runs all of Kubernetes on it.
type commands map[string]string

// components of the control plane. The words log, restart and start go with each.
var components = []string{"etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler"}

// forComponents returns a command for each component, whose name replaces NAME.
func forComponents(verb, command string) commands {
	all := commands{}
	for _, name := range components {
		all[verb+" "+name] = strings.ReplaceAll(command, "NAME", name)
	}
	return all
}

// merge returns all commands. The later ones win.
func merge(parts ...commands) commands {
	all := commands{}
	for _, part := range parts {
		maps.Copy(all, part)
	}
	return all
}

// etcdctlInContainer runs etcdctl in the container of etcd, which has it.
func etcdctlInContainer(ca, client string) string {
	return nodefiles.ExecInEtcd + " " + etcdctlWith(ca, client)
}

func etcdctlWith(ca, client string) string {
	return "etcdctl --cacert=" + ca + " --cert=" + client + ".crt --key=" + client + ".key"
}

// staticPods are the commands for a control plane in static pods. The logs can also be read while
// the container runtime does not work.
var staticPods = merge(
	forComponents("log", "ls -t /var/log/pods/kube-system_NAME-*/*/*.log | head -1 | xargs -r tail -n 30"),
	forComponents("restart", "crictl stop $(crictl ps -q --name '^NAME$')"),
)

// startStaticPod has the kubelet start a static pod at once. Its old container may still run: an API server that shuts
// down waits for its clients, and refuses new ones.
const startStaticPod = "crictl ps -q --name '^NAME$' | xargs -r crictl stop; systemctl restart kubelet"

var kubeadm = merge(staticPods, forComponents("start", startStaticPod), commands{
	// Before it starts etcd, the kubelet asks the API server, which hangs without etcd.
	"start etcd":         "crictl stop $(crictl ps -q --name '^kube-apiserver$'); systemctl restart kubelet",
	"log kubelet":        "journalctl --no-pager -u kubelet -n 50",
	"restart kubelet":    "systemctl restart kubelet",
	"restart API proxy":  "systemctl restart kubelet", // which starts it as a static pod
	"log runtime":        "journalctl --no-pager -u {runtime} -n 30",
	"restart runtime":    "systemctl restart {runtime}",
	"restart kube-proxy": "kubectl -n kube-system delete pod -l k8s-app=kube-proxy --field-selector spec.nodeName={node}",

	"etcdctl":                              etcdctlInContainer("/etc/kubernetes/pki/etcd/ca.crt", "/etc/kubernetes/pki/etcd/healthcheck-client"),
	"manifests":                            "ls -l /etc/kubernetes/manifests",
	"etcd manifest":                        "ls -l /etc/kubernetes/manifests",
	"new manifest kube-apiserver":          "kubeadm init phase control-plane apiserver --config=FILE",
	"new manifest kube-controller-manager": "kubeadm init phase control-plane controller-manager --config=FILE",
	"new manifest kube-scheduler":          "kubeadm init phase control-plane scheduler --config=FILE",

	"renew certificates":      "kubeadm certs renew all",
	"restart control plane":   "crictl stop $(crictl ps -q --name '^(etcd|kube-apiserver|kube-controller-manager|kube-scheduler)$'); systemctl restart kubelet",
	"renew CA":                "cd /etc/kubernetes/pki && for c in ca etcd/ca front-proxy-ca; do openssl x509 -in $c.crt -signkey $c.key -days 3650 -out $c.new && mv $c.new $c.crt; done",
	"trust CA":                "sed -i 's|certificate-authority-data:.*|certificate-authority: /etc/kubernetes/pki/ca.crt|' /etc/kubernetes/kubelet.conf; systemctl restart kubelet",
	"new kubelet certificate": "(umask 077; kubeadm kubeconfig user --org system:nodes --client-name system:node:{node} | awk '/client-.*-data/ {print $2}' | base64 -d >kubelet-client-current.pem)",
	"copy kubeconfig":         "cp /etc/kubernetes/admin.conf ~/.kube/config",
	"kubectl":                 "kubectl",
})

// oneService has what installations share that run everything as one service, which also makes new
// certificates when it starts. Pods keep running while it restarts.
var oneService = merge(
	forComponents("restart", "systemctl restart {service}"),
	forComponents("start", "systemctl restart {service}"),
	commands{
		"restart kubelet":                      "systemctl restart {service}",
		"restart API proxy":                    "systemctl restart {service}",
		"restart runtime":                      "systemctl restart {service}",
		"restart kube-proxy":                   "systemctl restart {service}",
		"restart control plane":                "systemctl restart {service}",
		"renew certificates":                   "systemctl restart {service}",
		"new kubelet certificate":              "", // the restart is enough
		"manifests":                            "",
		"etcd manifest":                        "",
		"new manifest kube-apiserver":          "",
		"new manifest kube-controller-manager": "",
		"new manifest kube-scheduler":          "",
		"trust CA":                             "",
		"copy kubeconfig":                      "", // its own kubectl reads the new one
	},
)

var k3s = merge(oneService, forComponents("log", "journalctl --no-pager -u {service} -n 50"), commands{
	"log kubelet": "journalctl --no-pager -u {service} -n 50",
	"log runtime": "tail -n 30 /var/lib/rancher/k3s/agent/containerd/containerd.log",
	"etcdctl":     etcdctlWith("/var/lib/rancher/k3s/server/tls/etcd/server-ca.crt", "/var/lib/rancher/k3s/server/tls/etcd/client"),
	"renew CA":    "k3s certificate rotate-ca --path=DIR",
	"kubectl":     "k3s kubectl",
})

var rke2 = merge(oneService, staticPods, commands{
	"log kubelet":        "tail -n 50 /var/lib/rancher/rke2/agent/logs/kubelet.log",
	"log runtime":        "tail -n 30 /var/lib/rancher/rke2/agent/containerd/containerd.log",
	"restart kube-proxy": "crictl stop $(crictl ps -q --name '^kube-proxy$')",
	"manifests":          "ls -l /var/lib/rancher/rke2/agent/pod-manifests",
	"etcd manifest":      "ls -l /var/lib/rancher/rke2/agent/pod-manifests",
	"etcdctl":            etcdctlInContainer("/var/lib/rancher/rke2/server/tls/etcd/server-ca.crt", "/var/lib/rancher/rke2/server/tls/etcd/server-client"),
	"renew CA":           "rke2 certificate rotate-ca --path=DIR",
	"kubectl":            "KUBECONFIG=/etc/rancher/rke2/rke2.yaml /var/lib/rancher/rke2/bin/kubectl",
})

var k0s = merge(oneService, forComponents("log", "journalctl --no-pager -u k0scontroller -n 500 | grep component=NAME | tail -n 30"), commands{
	"log kubelet": "journalctl --no-pager -u {service} -n 500 | grep component=kubelet | tail -n 30",
	"log runtime": "journalctl --no-pager -u {service} -n 500 | grep component=containerd | tail -n 30",
	"etcdctl":     etcdctlWith("/var/lib/k0s/pki/etcd/ca.crt", "/var/lib/k0s/pki/apiserver-etcd-client"),
	"renew CA":    "", // by hand, with all nodes stopped
	"kubectl":     "k0s kubectl",
})

// MicroK8s has kubelet, kube-proxy and the control plane in one program, and a database of its own.
var microk8s = merge(
	forComponents("log", "journalctl --no-pager -u snap.microk8s.daemon-kubelite -n 50"),
	forComponents("restart", "snap restart microk8s.daemon-kubelite"),
	forComponents("start", "snap restart microk8s.daemon-kubelite"),
	commands{
		"log kubelet":        "journalctl --no-pager -u snap.microk8s.daemon-kubelite -n 50",
		"restart kubelet":    "snap restart microk8s.daemon-kubelite",
		"restart API proxy":  "snap restart microk8s.daemon-apiserver-proxy",
		"log runtime":        "journalctl --no-pager -u snap.microk8s.daemon-containerd -n 30",
		"restart runtime":    "snap restart microk8s.daemon-containerd",
		"restart kube-proxy": "snap restart microk8s.daemon-kubelite",
		"log etcd":           "journalctl --no-pager -u snap.microk8s.daemon-k8s-dqlite -n 50",
		"restart etcd":       "snap restart microk8s.daemon-k8s-dqlite",
		"start etcd":         "snap restart microk8s.daemon-k8s-dqlite",

		"etcdctl":                              "",
		"manifests":                            "",
		"etcd manifest":                        "",
		"new manifest kube-apiserver":          "",
		"new manifest kube-controller-manager": "",
		"new manifest kube-scheduler":          "",

		"renew certificates":      "microk8s refresh-certs --cert server.crt; microk8s refresh-certs --cert front-proxy-client.crt",
		"restart control plane":   "snap restart microk8s.daemon-kubelite",
		"renew CA":                "microk8s refresh-certs --cert ca.crt", // then the workers have to join again
		"trust CA":                "",
		"new kubelet certificate": "",
		"copy kubeconfig":         "",
		"kubectl":                 "microk8s kubectl",
	},
)

// Talos has no shell. Its commands are typed on another computer.
var talos = merge(
	forComponents("log", "talosctl -n {address} logs -k $(talosctl -n {address} containers -k | grep -o 'kube-system/NAME[^ ]*:NAME:[^ ]*' | head -1)"),
	forComponents("restart", "talosctl -n {address} service kubelet restart"),
	forComponents("start", "talosctl -n {address} service kubelet restart"),
	commands{
		"log kubelet":        "talosctl -n {address} logs kubelet --tail 50",
		"restart kubelet":    "talosctl -n {address} service kubelet restart",
		"restart API proxy":  "talosctl -n {address} reboot",
		"log runtime":        "talosctl -n {address} logs cri --tail 50",
		"restart runtime":    "talosctl -n {address} reboot", // it does not restart these two alone
		"log etcd":           "talosctl -n {address} logs etcd --tail 50",
		"restart etcd":       "talosctl -n {address} reboot",
		"start etcd":         "talosctl -n {address} reboot",
		"restart kube-proxy": "kubectl -n kube-system delete pod -l k8s-app=kube-proxy --field-selector spec.nodeName={node}",

		"etcdctl":                              "", // talosctl etcd has verbs of its own
		"manifests":                            "",
		"etcd manifest":                        "",
		"new manifest kube-apiserver":          "",
		"new manifest kube-controller-manager": "",
		"new manifest kube-scheduler":          "",

		"renew certificates":      "talosctl -n {address} service kubelet restart", // Talos renews all but those of the kubelet
		"restart control plane":   "talosctl -n {address} reboot",
		"renew CA":                "talosctl rotate-ca",
		"trust CA":                "",
		"new kubelet certificate": "",
		"copy kubeconfig":         "talosctl -n {address} kubeconfig",
		"kubectl":                 "kubectl",
	},
)

// managed has the workers of EKS, GKE and AKS. The provider runs the control plane.
var managed = merge(forComponents("log", ""), forComponents("restart", ""), forComponents("start", ""), commands{
	"log kubelet":        kubeadm["log kubelet"],
	"restart kubelet":    kubeadm["restart kubelet"],
	"restart API proxy":  kubeadm["restart API proxy"],
	"log runtime":        kubeadm["log runtime"],
	"restart runtime":    kubeadm["restart runtime"],
	"restart kube-proxy": kubeadm["restart kube-proxy"],
	"kubectl":            "kubectl",

	"etcdctl":                              "",
	"manifests":                            "",
	"etcd manifest":                        "",
	"new manifest kube-apiserver":          "",
	"new manifest kube-controller-manager": "",
	"new manifest kube-scheduler":          "",
	"renew certificates":                   "",
	"restart control plane":                "",
	"renew CA":                             "",
	"trust CA":                             "",
	"new kubelet certificate":              "",
	"copy kubeconfig":                      "",
})

// installations has the commands by the name of the installation. Without a name they are those of
// kubeadm.
var installations = map[string]commands{
	"":         kubeadm,
	"kubeadm":  kubeadm,
	"k3s":      k3s,
	"rke2":     rke2,
	"k0s":      k0s,
	"microk8s": microk8s,
	"talos":    talos,
	"managed":  managed,
}

// rke2Crictl makes crictl work, which RKE2 installs in a directory of its own.
const rke2Crictl = "export PATH=$PATH:/var/lib/rancher/rke2/bin CRI_CONFIG_FILE=/var/lib/rancher/rke2/agent/etc/crictl.yaml; "

// etcdService replaces commands where etcd is a service of the host.
var etcdService = commands{
	"etcdctl":      "etcdctl",
	"log etcd":     "journalctl --no-pager -u etcd -n 50",
	"restart etcd": "systemctl restart etcd",
	"start etcd":   "systemctl restart etcd",

	"etcd manifest": "", // it has none
}

// IsOneProgram reports whether the servers of an installation run kubelet, container runtime and
// control plane as one program.
func IsOneProgram(installer string) bool { return installer == "k3s" }

// IsOneService reports whether one service runs kubelet, container runtime and the proxy for the API server on the
// workers of an installation.
func IsOneService(installer string) bool { return services[installer] != [2]string{} }

// services have the name of the service that runs everything, on servers and on workers.
var services = map[string][2]string{
	"k3s":  {"k3s", "k3s-agent"},
	"rke2": {"rke2-server", "rke2-agent"},
	"k0s":  {"k0scontroller", "k0sworker"},
}

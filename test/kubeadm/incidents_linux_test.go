package kubeadm

import (
	"context"

	"github.com/grapevine-mesh/grapevine/test/netsim"
)

// restartPlugin deletes the pod that writes the routes and the configuration of a node.
const restartPlugin = "kubectl -n kube-system delete pod -l app=podnetwork --field-selector spec.nodeName=node-1"

// editManifest changes the static pod of a component. It writes no other file to that directory, which the kubelet
// would take for a further pod.
func editManifest(component, sed string) string {
	path := "/etc/kubernetes/manifests/" + component + ".yaml"
	return "sed '" + sed + "' " + path + " >manifest && cat manifest >" + path
}

// addWrongFlag adds a flag to a component that it does not know.
func addWrongFlag(component string) string {
	return editManifest(component, `s/^    - `+component+`$/&\n    - --no-such-flag/`)
}

// removeWrongFlag is what an operator does who has read the log.
func removeWrongFlag(component string) []Action {
	return []Action{{"repair that, and start it again", Typed("cp-1", editManifest(component, "/no-such-flag/d")+"; systemctl restart kubelet")}}
}

// fillLogs gives /var/log a small disk, and fills it.
const fillLogs = `truncate --size=200M disk.img
mkfs.ext4 -q disk.img
mount disk.img /var/log
mkdir /var/log/app
dd if=/dev/zero of=/var/log/app/debug.log bs=1M || true`

// manyFiles gives /var/log a small disk, and uses up its inodes.
const manyFiles = `truncate --size=64M disk.img
mkfs.ext4 -q -N 512 disk.img
mount disk.img /var/log
mkdir /var/log/app
touch /var/log/app/{1..1000} || true`

// fillEtcd writes until the quota of etcd's database is used up. All versions of the value are kept.
const fillEtcd = `etcd() {
	crictl exec -i $(crictl ps -q --name '^etcd$') etcdctl --cacert=/etc/kubernetes/pki/etcd/ca.crt \
		--cert=/etc/kubernetes/pki/etcd/healthcheck-client.crt --key=/etc/kubernetes/pki/etcd/healthcheck-client.key "$@" 2>&1
}
while head --bytes=1000000 /dev/zero | etcd put /filler >/dev/null; do :; done
etcd alarm list | grep NOSPACE`

// missingImage is a system pod whose image does not exist.
const missingImage = "kubectl -n kube-system create deployment reporter --image=registry.example.internal/reporter:1"

var incidents = []incident{
	{name: "kubelet stopped", on: "node-1", inject: "systemctl stop kubelet", cause: "kubelet"},
	{name: "kubelet hangs", on: "node-1", inject: "pkill -STOP -x kubelet", cause: "kubelet"},
	{name: "container runtime stopped", on: "node-1", inject: "systemctl stop containerd", cause: "cri"},
	{name: "container runtime hangs", on: "node-1", inject: "pkill -STOP -x containerd", cause: "cri"},

	{name: "scheduler hangs", on: "cp-1", inject: "pkill -STOP -x kube-scheduler", cause: "scheduler"},
	{
		name: "scheduler with a wrong flag", on: "cp-1", inject: addWrongFlag("kube-scheduler"), cause: "scheduler",
		by: Operator{ByHand: removeWrongFlag("kube-scheduler")},
	},
	{name: "controller manager hangs", on: "cp-1", inject: "pkill -STOP -x kube-controller", cause: "controller-manager"},
	{
		name: "controller manager without a manifest", on: "cp-1", cause: "controller-manager",
		inject: "mv /etc/kubernetes/manifests/kube-controller-manager.yaml .",
		by: Operator{ByHand: []Action{{
			"whether its file is there", Typed("cp-1", "mv kube-controller-manager.yaml /etc/kubernetes/manifests/"),
		}}},
	},
	{name: "API server hangs", on: "cp-1", inject: "pkill -STOP -x kube-apiserver", cause: "apiserver"},
	{
		name: "API server with a wrong flag", on: "cp-1", inject: addWrongFlag("kube-apiserver"), cause: "apiserver",
		by: Operator{ByHand: removeWrongFlag("kube-apiserver")},
	},
	{
		name: "etcd hangs", on: "cp-1", inject: "pkill -STOP -x etcd", cause: "etcd",
		by: Operator{ByHand: []Action{{"Restart this member only", Typed("cp-1", AwaitEtcd)}}},
	},
	{
		name: "etcd without a manifest", on: "cp-1", inject: "mv /etc/kubernetes/manifests/etcd.yaml .", cause: "etcd",
		by: Operator{ByHand: []Action{{"whether etcd.yaml is there", Typed("cp-1", "mv etcd.yaml /etc/kubernetes/manifests/")}}},
	},

	{
		name: "full database of etcd", on: "cp-1", inject: fillEtcd, cause: "etcd", says: "NOSPACE",
	},

	{
		name: "no configuration of the network plugin", on: "node-1", inject: "rm /etc/cni/net.d/*", cause: "overlay",
		by: Operator{ByHand: []Action{{"Delete the pod of the network plugin", Typed("cp-1", restartPlugin)}}},
	},
	{
		name: "lost route", on: "node-1", inject: "ip route delete $(ip route | grep 'via 10.77.0.3')", cause: "overlay",
		by: Operator{ByHand: []Action{{"Delete the pod of the network plugin", Typed("cp-1", restartPlugin)}}},
	},
	{
		name: "large packets vanish", on: "node-1", cause: "mtu",
		inject: "iptables -t raw -A PREROUTING -i eth0 -m length --length 1401: -j DROP",
		by:     Operator{ByHand: []Action{{"Set this MTU", Typed("node-1", "iptables -t raw -F")}}},
	},
	{
		name: "node cut off", on: "node-1", cause: "silent",
		inject: "iptables -t raw -A PREROUTING -i eth0 -j DROP; iptables -t raw -A OUTPUT -o eth0 -j DROP",
		by: Operator{
			ByHand: []Action{{"look at its network", Typed("node-1", "iptables -t raw -F")}},
		},
	},
	{
		name: "name server of the site does not answer", on: "node-1", cause: "resolver",
		inject: "iptables -A OUTPUT -o eth0 -p udp --dport 53 -j DROP",
		by:     Operator{ByHand: []Action{{"Does a firewall drop the queries?", Typed("node-1", "iptables -D OUTPUT -o eth0 -p udp --dport 53 -j DROP")}}},
	},
	{
		name: "pulled cable", on: "node-1", cause: "silent",
		begin: func(_ context.Context, c *Cluster) error { return c.Node("node-1").Host.Unplug() },
		by: Operator{
			ByHand: []Action{{"look at its network", func(_ context.Context, c *Cluster) error {
				return c.Node("node-1").Host.Plug()
			}}},
		},
	},
	{
		name: "partition", on: "node-1", cause: "split",
		begin: func(_ context.Context, c *Cluster) error {
			c.Site.Network.Separate(netsim.Link{Cut: true}, c.Node("node-1").Host, c.Node("cp-1").Host)
			return nil
		},
		by: Operator{
			Words:    []string{"ADDRESS", "10.77.0.3"}, // node-2
			Failures: []Failure{CriticalStatus},
			ByHand: []Action{{"find where packets stop", func(_ context.Context, c *Cluster) error {
				c.Site.Network.Heal()
				return nil
			}}},
		},
	},
	{
		name: "full connection table", on: "node-1", inject: FillConnectionTable, cause: "link",
		by: Operator{
			Failures: []Failure{SharedConnectionLimit},
			ByHand:   []Action{{"who has so many connections", Typed("node-1", "conntrack -D -d 127.0.2.1 >/dev/null")}},
		},
	},
	{name: "Docker hangs", on: "node-1", inject: "systemctl start docker && pkill -STOP -x dockerd", cause: "docker"},
	{name: "forwarding is off", on: "node-1", inject: "sysctl -w net.ipv4.ip_forward=0", cause: "system"},
	{
		name: "no rules for Services", on: "node-1", cause: "service",
		inject: "pkill -STOP -x kube-proxy; iptables -t nat -F KUBE-SERVICES; iptables -t filter -F KUBE-FORWARD",
	},

	{
		name: "no pod of cluster DNS", on: "cp-1", inject: "kubectl -n kube-system scale deployment coredns --replicas=0",
		cause: "dns", says: "no ready endpoint",
		by: Operator{ByHand: []Action{{"Start two", Typed("cp-1", "kubectl -n kube-system rollout status deployment coredns")}}},
	},
	{
		name: "cluster DNS with a wrong configuration", on: "cp-1", cause: "pods kube-system/coredns",
		inject: `kubectl -n kube-system get configmap coredns -o yaml | sed 's/forward /forwrad /' | kubectl replace -f - &&
			kubectl -n kube-system rollout restart deployment coredns`,
		by: Operator{
			Words: []string{"deployment/NAME", "deployment/coredns"},
			ByHand: []Action{{
				"Correct the ConfigMap", Typed("cp-1", `kubectl -n kube-system get configmap coredns -o yaml | sed 's/forwrad /forward /' | kubectl replace -f - &&
				kubectl -n kube-system delete pod -l k8s-app=kube-dns`),
			}},
		},
	},
	{
		name: "image that does not exist", on: "cp-1", inject: missingImage, cause: "pods kube-system/reporter",
		by: Operator{
			Words:    []string{"IMAGE", "registry.example.internal/reporter:1"},
			Failures: []Failure{{Command: "crictl pull", Output: "failed to resolve reference"}},
			ByHand:   []Action{{"what the registry answers", Typed("cp-1", "kubectl -n kube-system delete deployment reporter")}},
		},
	},
	{
		name: "full disk of logs", on: "node-1", inject: fillLogs, cause: "full-disk",
		by: Operator{Words: []string{"FILE", "/var/log/app/debug.log"}},
	},
	{
		name: "too many files", on: "node-1", inject: manyFiles, cause: "full-disk",
		by: Operator{Words: []string{"DIRECTORY", "/var/log/app"}},
	},
	{name: "agent hangs", on: "node-1", inject: "pkill -STOP -x grapevine", cause: "agent"},
	{name: "expired certificate of the API server", on: "cp-1", inject: ExpireCertificate, cause: "certificates"},
}

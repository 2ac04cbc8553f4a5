package advice

import (
	"slices"
	"strings"
	"testing"

	"github.com/grapevine-mesh/grapevine/internal/distro"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/view/change"
)

// nodesOf returns nodes of an installation. Those whose names begin with "cp" are servers.
func nodesOf(installer string, names ...string) (nodes []Node) {
	for _, name := range names {
		nodes = append(nodes, Node{Name: name, Installation: distro.Installation{Installer: installer, Server: strings.HasPrefix(name, "cp")}})
	}
	return nodes
}

// situated builds a cause for a table.
type situated struct{ *Cause }

func faultOn(kind *fault.Kind, form fault.Form, nodes []Node) situated {
	c := &Cause{Fault: kind, Form: form, Node: nodes[0], Names: fault.Names{}}
	return situated{c.on(nodes)}
}

func (s situated) withError(nodes []Node) situated {
	s.Errors = append(s.Errors, Error{Nodes: nodes})
	return s
}

func (s situated) withChange(kind change.Kind, name, what, before string, nodes []Node) situated {
	s.Changes = append(s.Changes, Change{change.Change{Key: change.Key{Kind: kind, Name: name}, What: what, Before: before}, nodes})
	return s
}

func (s situated) with(blank fault.Blank, value string) situated {
	s.Names[blank] = value
	return s
}

func (s situated) about(subject string) situated {
	s.Subject = subject
	return s
}

func (s situated) in(situation fault.Situation) situated {
	s.Situations = append(s.Situations, situation)
	return s
}

func (s situated) whoseService(name string, state fault.ServiceState) situated {
	return s.with(fault.ServiceBlank, name).with(fault.ServiceStateBlank, string(state))
}

// describe returns a line "action: text" for each step, and one with "$ " for each command.
func describe(steps []Step) (lines []string) {
	for _, s := range steps {
		lines = append(lines, string(s.Action)+": "+s.Text)
		if s.Command != "" {
			lines = append(lines, "$ "+s.Command)
		}
	}
	return lines
}

func TestStepsFollowTheEvidence(t *testing.T) {
	one, two, three := nodesOf("kubeadm", "n1"), nodesOf("kubeadm", "n1", "n2"), nodesOf("kubeadm", "n1", "n2", "n3")
	server := nodesOf("kubeadm", "cp1")
	agent, servers := nodesOf("k3s", "n1"), nodesOf("k3s", "cp1", "cp2", "cp3")
	const kubeletFile, bridge = "/var/lib/kubelet/config.yaml", "net.bridge.bridge-nf-call-iptables"
	for _, tc := range []struct {
		name  string
		cause situated
		want  string
	}{
		{"runc cannot be executed", faultOn(fault.CRIKind, fault.NoContainers, one), `
			fix: On n1: Fix the error above, with which the container runtime fails to run a container.
			look: On n1: If the error does not say enough, read the log of the container runtime.
			$ journalctl --no-pager -u containerd -n 30`},
		{"the same, when the agent has seen the chmod", faultOn(fault.CRIKind, fault.NoContainers, one).
			withChange(change.RuntimeFile, "/usr/sbin/runc", "no longer executable", "", one), `
			undo: On n1: Undo the change of /usr/sbin/runc.
			look: On n1: If the problem lasts, read the log of containerd.
			$ journalctl --no-pager -u containerd -n 30`},
		{"the CRI plugin is disabled", faultOn(fault.CRIKind, fault.ReturnsErrors, two).
			withChange(change.RuntimeFile, "/etc/containerd/config.toml", "new setting disabled_plugins", "", two), `
			undo: On n1 and n2: Undo the change of /etc/containerd/config.toml, and restart containerd. Pods keep running.
			$ systemctl --no-block restart containerd
			look: On n1 and n2: If the problem lasts, read the log of containerd.
			$ journalctl --no-pager -u containerd -n 30`},
		{"nobody approves the kubelet's certificate", faultOn(fault.KubeletAccessKind, fault.NoCertificate, one).withError(one).
			withChange(change.KubeletFile, kubeletFile, "new setting serverTLSBootstrap=true", "", one), `
			fix: Where kubectl works: Find the newest certificate request of n1 that is Pending, and approve it with kubectl certificate approve.
			$ kubectl get csr --field-selector spec.signerName=kubernetes.io/kubelet-serving
			fix: If no program approves such requests, install one, or turn serverTLSBootstrap of the kubelet off. Each renewal needs an approval.
			look: On n1: If there is no request, read the log of the kubelet.
			$ journalctl --no-pager -u kubelet -n 50`},
		{"kube-proxy has a wrong server", faultOn(fault.ServiceKind, fault.NotSynced, two).withError(two).
			withChange(change.ConfigMap, "kube-system/kube-proxy/kube-proxy/kubeconfig.conf", "edited", "", two), `
			undo: Where kubectl works: Undo the change of kubeconfig.conf in a ConfigMap of kube-system/kube-proxy.
			$ kubectl -n kube-system edit configmap $(kubectl -n kube-system get deploy,ds --field-selector metadata.name=kube-proxy -o jsonpath='{..volumes[?(@.name=="'kube-proxy'")].configMap.name}')
			restart: Where kubectl works: Restart the pods of kube-proxy, so that they read the file.
			$ kubectl -n kube-system rollout restart $(kubectl -n kube-system get deploy,ds --field-selector metadata.name=kube-proxy -o name)
			look: On n1 and n2: If the problem lasts, read the log of kube-proxy.
			$ ls -t /var/log/pods/kube-system_kube-*/kube-proxy/*.log | head -1 | xargs -r tail -n 30`},
		{"the same, when only its error is known", faultOn(fault.ServiceKind, fault.NotSynced, two).withError(two), `
			fix: Fix the error above.
			look: On n1: Read why kube-proxy gets no data from the API server.
			$ ls -t /var/log/pods/kube-system_kube-*/kube-proxy/*.log | head -1 | xargs -r tail -n 30
			look: Where kubectl works: If its requests are forbidden, see whether the role of kube-proxy is bound to its service account.
			$ kubectl get clusterrolebindings -o wide | grep node-proxier
			fix: If kube-proxy does not reach the API server, correct the server in its kubeconfig, and restart it.`},
		{"the bridge bypasses the rules", faultOn(fault.SystemKind, fault.BridgeUnfiltered, one).with(fault.SysctlBlank, bridge).
			withChange(change.Sysctl, bridge, "1 to 0", "1", one), `
			fix: On n1: Let the rules of Services apply to the bridge of the pods.
			$ modprobe br_netfilter; sysctl -w net.bridge.bridge-nf-call-iptables=1
			fix: On n1: Keep the module and the setting after a reboot.
			$ echo br_netfilter >/etc/modules-load.d/br_netfilter.conf; echo net.bridge.bridge-nf-call-iptables=1 >/etc/sysctl.d/99-bridge.conf`},
		{"the node has another name", faultOn(fault.LeaseKind, "", one).withError(one).withChange(change.Machine, "host name", "n1 to w1", "n1", one), `
			undo: On n1: Set the host name back to n1, and restart the kubelet. Pods keep running.
			$ systemctl restart kubelet
			look: On n1: If the problem lasts, read the log of the kubelet.
			$ journalctl --no-pager -u kubelet -n 50`},
		{"a threshold evicts pods", faultOn(fault.LeaseKind, fault.Evicts, one).
			withChange(change.KubeletFile, kubeletFile, "new setting evictionHard", "", one), `
			undo: On n1: Undo the change of /var/lib/kubelet/config.yaml, and restart the kubelet. Pods keep running.
			$ systemctl restart kubelet
			look: On n1: If the problem lasts, read the log of the kubelet.
			$ journalctl --no-pager -u kubelet -n 50`},

		{"errors on two of three nodes", faultOn(fault.KubeletKind, fault.NotRunning, three).withError(three[1:2]).withError(three[2:]), `
			fix: On n2 and n3: Fix the errors above.
			start: On n1, n2 and n3: Start the kubelet. Pods keep running.
			$ systemctl restart kubelet
			look: On n1, n2 and n3: If the kubelet stops again, read its log.
			$ journalctl --no-pager -u kubelet -n 50`},
		{"two changes, and a reboot", faultOn(fault.KubeletKind, fault.NotRunning, two).
			withChange(change.Boot, "machine", "rebooted", "", one).
			withChange(change.KubeletFile, "/etc/systemd/system/kubelet.service.d/20.conf", change.NewFile, "", two).
			withChange(change.Version, "kubelet", "v1.34.2 to v1.35.0", "v1.34.2", two[1:]), `
			undo: On n1 and n2: Move /etc/systemd/system/kubelet.service.d/20.conf out of its directory, and restart the kubelet. Pods keep running.
			$ systemctl daemon-reload; systemctl restart kubelet
			undo: On n2: If the problem lasts, install the earlier version, v1.34.2, and restart the kubelet. Pods keep running.
			$ systemctl restart kubelet
			look: On n1 and n2: If the problem lasts, read the log of the kubelet.
			$ journalctl --no-pager -u kubelet -n 50`},
		{"a manifest is gone after a renewal", faultOn(fault.EtcdKind, fault.NotRunning, server).
			withChange(change.Credential, "/etc/kubernetes/pki/etcd/server.crt", "replaced", "", server).
			withChange(change.Manifest, "/etc/kubernetes/manifests/etcd.yaml", change.Removed, "", server), `
			undo: On cp1: Put /etc/kubernetes/manifests/etcd.yaml back.
			start: On cp1: If the problem lasts, start etcd.
			$ crictl stop $(crictl ps -q --name '^kube-apiserver$'); systemctl restart kubelet
			look: On cp1: If the problem lasts, read the log of etcd.
			$ ls -t /var/log/pods/kube-system_etcd-*/etcd/*.log | head -1 | xargs -r tail -n 30`},
		{"a component restarts after an edit", faultOn(fault.SchedulerKind, fault.ShutsDown, servers[:1]).
			withChange(change.InstallerFile, "/etc/rancher/k3s/config.yaml", "edited", "", servers[:1]), `
			wait: Wait a minute: kube-scheduler may be restarting.
			start: On cp1: Start kube-scheduler. Pods keep running. The whole control plane of this node restarts.
			$ systemctl --no-block restart k3s
			look: On cp1: If kube-scheduler stays down, read its log, repair the error, and start it again.
			$ journalctl --no-pager -u k3s -n 50`},
		{"a sysctl with a value that needs quotes", faultOn(fault.HostNetworkKind, "", one).
			withChange(change.Sysctl, "net.ipv4.ip_local_port_range", "edited", "32768 60999", one), `
			undo: On n1: Set net.ipv4.ip_local_port_range back to 32768 60999.
			$ sysctl -w net.ipv4.ip_local_port_range='32768 60999'
			look: On n1: See whether a file sets net.ipv4.ip_local_port_range again at the next boot, and correct it.
			$ grep -rsF net.ipv4.ip_local_port_range /etc/sysctl.conf /etc/sysctl.d`},
		{"a wrong flannel-iface", faultOn(fault.OverlayKind, "", nodesOf("k3s", "cp1", "n1")).
			withChange(change.InstallerFile, "/etc/rancher/k3s/config.yaml", "new setting flannel-iface", "", nodesOf("k3s", "cp1", "n1")), `
			undo: On cp1: Undo the change of /etc/rancher/k3s/config.yaml, and restart k3s. Pods keep running. The whole control plane of this node restarts.
			$ systemctl --no-block restart k3s
			undo: On n1: Undo the change of /etc/rancher/k3s/config.yaml, and restart k3s-agent. Pods keep running.
			$ systemctl --no-block restart k3s-agent
			look: On cp1: If the problem lasts, read the log of k3s.
			$ journalctl --no-pager -u k3s -n 50
			look: On n1: If the problem lasts, read the log of k3s-agent.
			$ journalctl --no-pager -u k3s-agent -n 50`},
		{"a pod crashes with a new ConfigMap", faultOn(fault.PodsKind, fault.Crashes, one).about("kube-flannel/kube-flannel-ds-x").withError(one).
			withChange(change.ConfigMap, "kube-flannel/kube-flannel-ds/flannel-cfg/net-conf.json", "edited", "", one), `
			undo: Where kubectl works: Undo the change of net-conf.json in a ConfigMap of kube-flannel/kube-flannel-ds.
			$ kubectl -n kube-flannel edit configmap $(kubectl -n kube-flannel get deploy,ds --field-selector metadata.name=kube-flannel-ds -o jsonpath='{..volumes[?(@.name=="'flannel-cfg'")].configMap.name}')
			restart: Where kubectl works: Restart the pods of kube-flannel-ds, so that they read the file.
			$ kubectl -n kube-flannel rollout restart $(kubectl -n kube-flannel get deploy,ds --field-selector metadata.name=kube-flannel-ds -o name)
			look: Where kubectl works: If the problem lasts, read the log of the pod's last run.
			$ kubectl -n kube-flannel logs kube-flannel-ds-x --previous --tail=50`},
		{"a pod crashes with a new image", faultOn(fault.PodsKind, fault.Crashes, one).about("kube-system/coredns-x").with(fault.WorkloadBlank, "deployment/coredns").
			withChange(change.Image, "coredns", "1 to 2", "coredns:1", one), `
			undo: Where kubectl works: Undo the rollout that has changed the image of coredns.
			$ kubectl -n kube-system rollout undo deployment/coredns
			look: Where kubectl works: If the problem lasts, read the log of the pod's last run.
			$ kubectl -n kube-system logs coredns-x --previous --tail=50`},
		{"the CA is gone from a worker", faultOn(fault.KubeletKind, fault.NotRunning, one).
			withChange(change.Credential, "/etc/kubernetes/pki/ca.crt", change.Removed, "", one), `
			undo: On n1: Put /etc/kubernetes/pki/ca.crt back, and restart the kubelet. Pods keep running.
			$ systemctl restart kubelet
			look: On n1: If the problem lasts, read the log of the kubelet.
			$ journalctl --no-pager -u kubelet -n 50`},
		{"a node is silent after a change", faultOn(fault.SilentKind, "", one).withChange(change.Addresses, "network interfaces", "edited", "", one), `
			undo: On n1: Undo the change of the network interfaces.
			look: If the problem lasts, look at n1 from outside: its console, its power, its hypervisor or cloud.`},
		{"subnet.env is missing", faultOn(fault.PodStartKind, fault.NoPluginState, one).withError(one), `
			fix: Where kubectl works: Delete the pod of the CNI plugin on n1. Its successor writes the missing file.
			$ kubectl get pods -A -o wide --field-selector spec.nodeName=n1
			fix: If the file stays missing, repair the pod of the CNI plugin. If the plugin was uninstalled, remove its configuration from n1.
			look: On n1: If the problem lasts, read the log of containerd.
			$ journalctl --no-pager -u containerd -n 30`},
		{"the same, when the pod is known", faultOn(fault.PodStartKind, fault.NoPluginState, one).
			with(fault.NamespaceBlank, "kube-flannel").with(fault.PodBlank, "kube-flannel-ds-x7k2p"), `
			fix: Where kubectl works: Delete the pod of the CNI plugin on n1. Its successor writes the missing file.
			$ kubectl -n kube-flannel delete pod kube-flannel-ds-x7k2p --wait=false
			fix: If the file stays missing, repair the pod of the CNI plugin. If the plugin was uninstalled, remove its configuration from n1.`},
		{"kube-proxy answers, but Services do not", faultOn(fault.ServiceKind, fault.NFTables, one), `
			look: On n1: See whether the rules of kube-proxy exist.
			$ nft list ruleset | grep 'goto service-' | head
			restart: Where kubectl works: If rules are missing, restart kube-proxy on n1. It writes them again.
			$ kubectl -n kube-system delete pod -l k8s-app=kube-proxy --field-selector spec.nodeName=n1 --timeout=1m`},

		{"k3s waits, and says why", faultOn(fault.KubeletKind, fault.NotRunning, agent).whoseService("k3s-agent", fault.ServiceStarting).withError(agent), `
			fix: On n1: Fix the error above.
			restart: On n1: Restart k3s-agent. Pods keep running.
			$ systemctl --no-block restart k3s-agent
			look: On n1: If the problem lasts, read the log of k3s-agent.
			$ journalctl --no-pager -u k3s-agent -n 50`},
		{"k3s waits", faultOn(fault.KubeletKind, fault.NotRunning, agent).whoseService("k3s-agent", fault.ServiceStarting), `
			look: On n1: Read why k3s-agent does not finish starting.
			$ journalctl --no-pager -u k3s-agent -n 50
			fix: On n1: Fix what the log names, and restart k3s-agent. Pods keep running.
			$ systemctl --no-block restart k3s-agent`},
		{"the runtime of k3s has a log of its own", faultOn(fault.CRIKind, fault.NotRunning, agent).withError(agent).
			withChange(change.RuntimeFile, "/config.toml.tmpl", "edited", "", agent), `
			undo: On n1: Undo the change of /config.toml.tmpl, and restart k3s-agent. Pods keep running.
			$ systemctl --no-block restart k3s-agent
			look: On n1: If the problem lasts, read the log of containerd.
			$ tail -n 30 /var/lib/rancher/k3s/agent/containerd/containerd.log`},
		{"all servers of k3s are stopped", faultOn(fault.APIServerKind, fault.NotRunning, servers).whoseService("k3s", fault.ServiceStopped).in(fault.NoQuorum), `
			start: On cp1, cp2 and cp3, together: Start k3s. Pods keep running. The whole control plane of this node restarts.
			$ systemctl --no-block restart k3s
			look: On cp1, cp2 and cp3: If k3s stops again, read its log.
			$ journalctl --no-pager -u k3s -n 50`},
		{"two of them are stopped", faultOn(fault.LostQuorumKind, fault.NotRunning, servers[1:]).in(fault.NoQuorum), `
			start: On cp2 and cp3, together: Start etcd. Pods keep running. The whole control plane of this node restarts.
			$ systemctl --no-block restart k3s
			look: On cp2 and cp3: If etcd stays down, read its log, repair the error, and start it again.
			$ journalctl --no-pager -u k3s -n 50
			fix: Only if the other servers are gone for good, reset etcd to one member on one remaining server. First remove "server" from its configuration. Writes that it has missed are lost, and if another server still runs, you get two clusters. The others join again without their /var/lib/rancher/k3s/server/db.
			$ systemctl stop k3s; k3s server --cluster-reset --data-dir=/var/lib/rancher/k3s; systemctl --no-block start k3s`},
		{"the leader has a slow disk", faultOn(fault.EtcdDiskKind, "", server).with(fault.EtcdctlBlank, "etcdctl").
			in(fault.LeadsEtcd).with(fault.SuccessorBlank, "cp2").with(fault.SuccessorIDBlank, "8e9"), `
			look: On cp1: See what else writes to the disk, and stop it. If nothing does, the disk is failing, or too slow for etcd.
			$ pidstat -d 5 1
			fix: On cp1: Make the member on cp2 the etcd leader. Install etcdctl if it is missing.
			$ etcdctl move-leader 8e9`},
		{"the name of a unit is quoted", faultOn(fault.SystemKind, fault.FailedService, one).with(fault.UnitBlank, "a; {node}").withError(one), `
			fix: On n1: Fix the error above.
			look: On n1: Read why a; {node} has failed.
			$ journalctl --no-pager -u 'a; {node}' -n 30
			start: On n1: When the error is fixed, start a; {node}.
			$ systemctl reset-failed 'a; {node}'; systemctl --no-block restart 'a; {node}'
			look: On n1: See which other services have failed.
			$ systemctl --no-pager --state=failed,auto-restart`},
	} {
		steps, _ := For(tc.cause.Cause)
		if got := describe(steps); !slices.Equal(got, strings.Split(tc.want, "\n\t\t\t")[1:]) {
			t.Errorf("%s:\n\t\t\t%s", tc.name, strings.Join(got, "\n\t\t\t"))
		}
	}
}

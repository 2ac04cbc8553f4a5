package advice

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/grapevine-mesh/grapevine/collectors"
	"github.com/grapevine-mesh/grapevine/internal/distro"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// allSteps returns the steps of a fault in each form.
func allSteps(r *fault.Kind) map[fault.Form][]fault.Step {
	all := map[fault.Form][]fault.Step{"": r.Steps}
	for form, variant := range r.Forms {
		all[form] = variant.Steps
	}
	return all
}

func TestRemedies(t *testing.T) {
	used := map[string]bool{}
	for _, r := range append(fault.Inferred(), collectors.Faults()...) {
		name := r.Name
		for form, steps := range allSteps(r) {
			for _, s := range steps {
				for _, at := range placeholder.FindAllStringIndex(s.Command, -1) {
					before := s.Command[:at[0]]
					if strings.Count(before, "'")%2+strings.Count(before, `"`)%2 > 0 {
						t.Errorf("%s %s: a name stands within the quotes of %s", name, form, s.Command)
					}
				}
				for _, braced := range placeholder.FindAllString(s.Text+s.Command, -1) {
					used[braced] = true
				}
			}
		}
	}
	for action := range distro.Kubeadm.Commands {
		if !used["{"+string(action)+"}"] {
			t.Errorf("no step uses {%s}", action)
		}
	}
}

func TestStepsFitTheNode(t *testing.T) {
	node := func(installer string, server bool) Node {
		return Node{Name: "n1", Address: "10.0.0.1", Installation: distro.Installation{Installer: installer, Server: server}}
	}
	kubespray := node("kubeadm", true)
	kubespray.EtcdService = true
	server := node("kubeadm", true)
	server.Name = "cp-1"
	server.Address = "10.0.0.9"
	moved := node("k3s", false)
	moved.DataDir = "/data/k3s"
	movedLogs := node("kubeadm", true)
	movedLogs.PodLogs = "/pod logs"
	for _, tc := range []struct {
		name  string
		cause Cause
		want  [][2]string
	}{
		{"another data directory", Cause{Fault: fault.CRIKind, Form: fault.Hangs, Node: moved}, [][2]string{
			{"On n1: Restart the container runtime. Pods keep running.", "systemctl --no-block restart k3s-agent"},
			{"On n1: If the container runtime hangs again, read its log.", "tail -n 30 /data/k3s/agent/containerd/containerd.log"},
		}},
		{"another directory for the logs of pods", Cause{Fault: fault.SchedulerKind, Form: fault.NotRunning, Node: movedLogs}, [][2]string{
			{"On n1: Start kube-scheduler.", "crictl ps -q --name '^kube-scheduler$' | xargs -r crictl stop; systemctl restart kubelet"},
			{
				"On n1: If kube-scheduler stays down, read its log, repair the error, and start it again.",
				"ls -t '/pod logs'/kube-system_kube-*/kube-scheduler/*.log | head -1 | xargs -r tail -n 30",
			},
			{"On n1: If kube-scheduler has no log, see whether its manifest exists.", "ls -l /etc/kubernetes/manifests"},
			{"On n1: If the manifest is missing, get the cluster's settings as the runbook says, and write it again.", "kubeadm init phase control-plane scheduler --config=FILE"},
		}},
		{"a worker of k3s", Cause{Fault: fault.KubeletKind, Form: fault.NotRunning, Node: node("k3s", false)}, [][2]string{
			{"On n1: Start the kubelet. Pods keep running.", "systemctl --no-block restart k3s-agent"},
			{"On n1: If the kubelet stops again, read its log.", "journalctl --no-pager -u k3s-agent -n 50"},
		}},
		{"etcd as a service", Cause{Fault: fault.EtcdKind, Form: fault.Hangs, Node: kubespray}, [][2]string{
			{"On n1: Restart only this etcd member. Pods keep running.", "systemctl --no-block restart etcd"},
			{"On n1: If etcd hangs again, read its log.", "journalctl --no-pager -u etcd -n 50"},
			{"On n1: Wait until etcd has started. Then see whether the members are healthy.", "etcdctl endpoint health --cluster"},
		}},
		{"etcd as a service that has stopped", Cause{Fault: fault.EtcdKind, Form: fault.NotRunning, Node: kubespray}, [][2]string{
			{"On n1: Start etcd. Pods keep running.", "systemctl --no-block restart etcd"},
			{"On n1: If etcd stays down, read its log, repair the error, and start it again.", "journalctl --no-pager -u etcd -n 50"},
		}},
		{"one service for all", Cause{Fault: fault.CertificatesKind, Node: node("k3s", true)}, [][2]string{
			{"On n1: Renew the certificates. Pods keep running. The whole control plane of this node restarts.", "systemctl --no-block restart k3s"},
		}},
		{"etcdctl needs certificates", Cause{Fault: fault.EtcdDiskKind, Node: node("k3s", true), Situations: []fault.Situation{fault.UnknownLeader}}, [][2]string{
			{"On n1: See what else writes to the disk, and stop it. If nothing does, the disk is failing, or too slow for etcd.", "pidstat -d 5 1"},
			{"On n1: If this node has the etcd leader, find the ID of another member. Install etcdctl if it is missing.", `etcdctl() { command etcdctl --cacert=/var/lib/rancher/k3s/server/tls/etcd/server-ca.crt --cert=/var/lib/rancher/k3s/server/tls/etcd/client.crt --key=/var/lib/rancher/k3s/server/tls/etcd/client.key "$@"; }; etcdctl endpoint status --cluster -w table`},
			{"On n1: Make the other member the etcd leader.", "etcdctl move-leader ID"},
		}},
		{"a control plane of somebody else", Cause{Fault: fault.SchedulerKind, Node: node("managed", false)}, [][2]string{
			{askProvider, ""},
		}},
		{"a worker complains of the API server", Cause{Fault: fault.APIServerKind, Form: fault.Hangs, Subject: "10.0.0.9:6443", Node: node("kubeadm", false), Server: server}, [][2]string{
			{"On cp-1: Restart kube-apiserver.", "crictl stop $(crictl ps -q --name '^kube-apiserver$')"},
			{"On cp-1: If kube-apiserver hangs again, read its log.", "ls -t /var/log/pods/kube-system_kube-*/kube-apiserver/*.log | head -1 | xargs -r tail -n 30"},
		}},
		{"a worker complains of its load balancer", Cause{Fault: fault.APIServerKind, Form: fault.Hangs, Subject: "127.0.0.1:6444", Node: node("k3s", false), Server: node("k3s", true)}, [][2]string{
			{"On n1: Restart kube-apiserver. Pods keep running. The whole control plane of this node restarts.", "systemctl --no-block restart k3s"},
			{"On n1: If kube-apiserver hangs again, read its log.", "journalctl --no-pager -u k3s -n 50"},
		}},
		{"kube-proxy in a pod", Cause{Fault: fault.ServiceKind, Node: node("kubeadm", false)}, [][2]string{
			{"Where kubectl works: Restart kube-proxy on n1. It writes its rules again.", "kubectl -n kube-system delete pod -l k8s-app=kube-proxy --field-selector spec.nodeName=n1 --timeout=1m"},
			{"On n1: See whether kube-proxy is healthy now.", "curl -sS -m 3 --retry 5 --retry-connrefused http://127.0.0.1:10256/healthz"},
		}},
		{"several nodes", Cause{Fault: fault.CRIKind, Form: fault.Hangs, Nodes: []Node{{Name: "n1"}, {Name: "n2"}}, Node: node("kubeadm", false)}, [][2]string{
			{"On n1 and n2: Restart the container runtime. Pods keep running.", "systemctl --no-block restart containerd"},
			{"On n1 and n2: If the container runtime hangs again, read its log.", "journalctl --no-pager -u containerd -n 30"},
		}},
	} {
		if got, _ := For(&tc.cause); !slices.EqualFunc(got, tc.want, func(s Step, want [2]string) bool { return [2]string{s.Text, s.Command} == want }) {
			t.Errorf("%s:\n%q, want\n%q", tc.name, got, tc.want)
		}
	}
}

// The database is compacted for all members at once: on the second one, the command would fail.
func TestStepsForTheWholeClusterAreDoneOnce(t *testing.T) {
	steps, _ := For(&Cause{Fault: fault.EtcdKind, Form: fault.QuotaUsed, Nodes: nodesOf("", "n1", "n2", "n3"), Node: Node{Name: "n1"}})
	isElsewhere := func(s Step) bool { return !strings.HasPrefix(s.Text, "On n1: ") }
	if len(steps) != 3 || slices.ContainsFunc(steps, isElsewhere) {
		t.Errorf("the steps are %q", steps)
	}
}

func TestSentenceAboutPodsFitsTheCommand(t *testing.T) {
	talos := Node{Name: "n1", Address: "10.0.0.1", Installation: distro.Installation{Installer: "talos", Server: true}}
	reboots := 0
	for _, kind := range append(fault.Inferred(), collectors.Faults()...) {
		for form := range allSteps(kind) {
			steps, _ := For(&Cause{Fault: kind, Form: form, Node: talos})
			i := slices.IndexFunc(steps, func(s Step) bool { return strings.HasSuffix(s.Command, " reboot") })
			if i < 0 {
				continue
			}
			reboots++
			if i < 2 || !strings.HasPrefix(steps[i-1].Command, "kubectl drain n1 ") || steps[i].Text != "For n1: Reboot the node: all its pods end." {
				t.Errorf("%s %s: %q", kind.Name, form, steps)
			}
		}
	}
	steps, _ := For(&Cause{Fault: fault.CRIKind, Form: fault.Hangs, Node: talos})
	if reboots == 0 || steps[0].Command != "talosctl -n 10.0.0.1 logs cri --tail 50" {
		t.Errorf("%d reboots; for the runtime: %q", reboots, steps)
	}

	steps, _ = For(&Cause{Fault: fault.CRIKind, Form: fault.Hangs, Node: Node{Name: "n1", Installation: distro.Installation{Runtime: "docker"}}})
	if want := (Step{"On n1: Restart the container runtime. The pods of the node may end.", "systemctl --no-block restart docker", fault.Restart}); steps[0] != want {
		t.Errorf("with Docker: %q", steps[0])
	}
}

func TestEtcdctlOfTheNodeIsKept(t *testing.T) {
	const etcdctl = `etcdctl --cacert='/it'\''s here/ca.crt' --endpoints=https://[::1]:2379`
	steps, _ := For(&Cause{Fault: fault.EtcdQuorumKind, Node: Node{Installation: distro.Installation{Etcdctl: etcdctl}}})
	if !strings.Contains(steps[0].Command, etcdctl) {
		t.Errorf("the flags of the node are lost: %s", steps[0].Command)
	}
}

func TestRemedy(t *testing.T) {
	worker := Node{Name: "n1", Installation: distro.Installation{Installer: "k3s"}}
	member := Node{Name: "n1", Installation: distro.Installation{Installer: "k3s", Server: true, Etcdctl: "etcdctl"}}
	runtime := *fault.CRIKind
	runtime.Check = "cri"
	for _, tc := range []struct {
		name       string
		cause      Cause
		status     health.Status
		has, lacks string
	}{
		{"a full disk without etcd", Cause{Fault: fault.FullDiskKind, Subject: "/var", Node: worker}, health.Warning, "`du -xh --max-depth=3 /var |", "etcd"},
		{"a full disk with etcd", Cause{Fault: fault.FullDiskKind, Subject: "/var", Node: member}, health.Warning, "data directory of etcd", "SSD"},
		{"no inodes", Cause{Fault: fault.FullDiskKind, Form: fault.NoInodes, Subject: "/var", Node: worker}, health.Warning, "--inodes", "etcd"},
		{"the command of the node", Cause{Fault: fault.CertificatesKind, Node: worker}, health.Warning, "restart k3s-agent", "kubeadm"},
		{"a check that cannot run", Cause{Fault: &runtime, Node: worker}, health.Unknown, "--explain cri", "restart"},
	} {
		if got := Remedy(&tc.cause, tc.status); !strings.Contains(got, tc.has) || strings.Contains(got, tc.lacks) {
			t.Errorf("%s: %s", tc.name, got)
		}
	}
}

func TestCommandsFitTheInstallation(t *testing.T) {
	node := func(installer string, server bool) Node {
		return Node{Name: "n1", KubernetesName: "n1.example", Address: "10.0.0.1", Installation: distro.Installation{Installer: installer, Server: server}}
	}
	member := func(blank fault.Blank, value string) fault.Names {
		return fault.Names{fault.EtcdctlBlank: "etcdctl --endpoints=https://127.0.0.1:2383", blank: value}
	}
	etcd := func(installer string, form fault.Form, names fault.Names) Cause {
		return Cause{Fault: fault.EtcdKind, Form: form, Node: node(installer, true), Names: names}
	}
	for name, tc := range map[string]struct {
		cause      Cause
		has, lacks string
	}{
		"defragmentation on k0s":     {etcd("k0s", fault.QuotaUsed, nil), "On each node with etcd, one after the other: Make", "--cluster"},
		"any member on loopback":     {etcd("kubeadm", "", member(fault.EtcdOnLoopbackBlank, "true")), ":2383", "--cluster"},
		"the unit of etcd":           {etcd("kubeadm", fault.Hangs, member(fault.UnitBlank, "snap.etcd.etcd")), "restart snap.etcd.etcd", "crictl"},
		"the unit of something else": {etcd("kubeadm", fault.Hangs, fault.Names{fault.UnitBlank: "cron"}), "crictl stop", "cron"},
		"a second static pod":        {etcd("kubeadm", fault.Hangs, member(fault.ContainerBlank, "events")), "^events$", "^etcd$"},
		"events on kOps":             {etcd("kops", fault.Hangs, member(fault.EtcdPurposeBlank, "events")), ":4002", "main"},
		"kube-proxy of k0s":          {Cause{Fault: fault.ServiceKind, Node: node("k0s", true)}, "spec.nodeName=n1.example", "systemctl"},
		"kube-proxy of GKE":          {Cause{Fault: fault.ServiceKind, Node: node("managed", false)}, "tasks kill", "k8s-app"},
		"a scheduler of Talos":       {Cause{Fault: fault.SchedulerKind, Node: node("talos", true)}, "restart -k", "kubelet"},
		"the CA of Talos":            {Cause{Fault: fault.CertificatesKind, Form: fault.Authority, Node: node("talos", true)}, "--talos=false --dry-run=false", "reboot"},
		"no server is known":         {Cause{Fault: fault.SchedulerKind, Node: node("k3s", false)}, "On a node of the control plane", "k3s-agent"},
		"ctr of RKE2":                {Cause{Fault: fault.CRIKind, Form: fault.NoPodImage, Node: node("rke2", false)}, "crictl.yaml; ctr --address", "`ctr"},
		"a slow kubelet":             {Cause{Fault: fault.KubeletKind, Node: node("kubeadm", false)}, "top -b", "Restart the kubelet"},
	} {
		steps, _ := For(&tc.cause)
		if got := prose(steps); !strings.Contains(got, tc.has) || strings.Contains(got, tc.lacks) {
			t.Errorf("%s:\n%s", name, got)
		}
	}
}

// A screen may show only one step, so none may be a question about the one before it, or call its subject "it".
func TestStepsAreInstructions(t *testing.T) {
	unclear := regexp.MustCompile(`\?|^(It|They|If (it|they)|\w+ (it|them))\b`)
	for _, c := range examples() {
		for _, s := range stepsOn(c.Node.Installer, c.Fault, c.Form) {
			if unclear.MatchString(s.Text) {
				t.Errorf("%s %s: %q; write it like \"If etcd hangs again, read its log\"", c.Fault.Name, c.Form, s.Text)
			}
		}
	}
}

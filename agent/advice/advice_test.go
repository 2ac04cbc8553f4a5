package advice

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/nodefiles"
)

// TestInstallations holds that each installation has a command for each word, or leaves it out on purpose.
func TestInstallations(t *testing.T) {
	words := slices.Sorted(maps.Keys(kubeadm))
	for name, commands := range installations {
		if got := slices.Sorted(maps.Keys(commands)); !slices.Equal(got, words) {
			t.Errorf("%s has the words\n%q, want\n%q", name, got, words)
		}
	}
}

// allSteps returns the steps of a fault in each form.
func (r *remedy) allSteps() map[fault.Form][]step {
	all := map[fault.Form][]step{"": r.steps}
	maps.Copy(all, r.forms)
	return all
}

func TestRemedies(t *testing.T) {
	used := map[string]bool{}
	for name, r := range remedies {
		if r.title == "" || len(r.steps) == 0 {
			t.Errorf("%s has no title or no steps", name)
		}
		for form, steps := range r.allSteps() {
			for _, s := range steps {
				for _, at := range word.FindAllStringIndex(s.command, -1) {
					before := s.command[:at[0]]
					if strings.Count(before, "'")%2+strings.Count(before, `"`)%2 > 0 {
						t.Errorf("%s %s: a name stands within the quotes of %s", name, form, s.command)
					}
				}
				for _, braced := range word.FindAllString(s.text+s.command, -1) {
					w := strings.Trim(braced, "{}")
					used[w] = true
					if _, ok := kubeadm[w]; !ok && !slices.Contains([]string{"node", "address", "peer", "subject", "host", "namespace", "name"}, w) {
						t.Errorf("%s %s: no installation has the word %s", name, form, braced)
					}
				}
			}
		}
	}
	for w := range kubeadm {
		if !used[w] && w != "kubectl" {
			t.Errorf("no step uses {%s}", w)
		}
	}
}

// TestFor renders all advice for all installations: nothing may be left of a template.
func TestFor(t *testing.T) {
	for installer := range installations {
		for name, r := range remedies {
			for form := range r.allSteps() {
				for _, server := range []bool{false, true} {
					n := Node{Name: "n1", Address: "10.0.0.1", Installation: nodefiles.Installation{Installer: installer, Server: server}}
					steps, avoid := For(&Cause{Fault: name, Form: form, Subject: "10.0.0.1:53", Nodes: []string{"n1"}, Node: n, Server: Node{Name: "cp"}})
					if len(steps) == 0 {
						t.Errorf("%s %s %s: no steps", installer, name, form)
					}
					for _, s := range append(steps, Step{Text: avoid}) {
						if rest := word.FindString(s.Text + s.Command); rest != "" {
							t.Errorf("%s %s %s: %s is left in %s %s", installer, name, form, rest, s.Text, s.Command)
						}
					}
				}
			}
		}
	}
}

func TestStepsFitTheNode(t *testing.T) {
	node := func(installer string, server bool) Node {
		return Node{Name: "n1", Address: "10.0.0.1", Installation: nodefiles.Installation{Installer: installer, Server: server}}
	}
	kubespray := node("kubeadm", true)
	kubespray.EtcdService = true
	server := node("kubeadm", true)
	server.Name = "cp-1"
	server.Address = "10.0.0.9"
	moved := node("k3s", false)
	moved.DataDir = "/data/k3s"
	for _, tc := range []struct {
		name  string
		cause Cause
		want  []Step
	}{
		{"another data directory", Cause{Fault: fault.CRI, Node: moved}, []Step{
			{"On n1: Restart it. Containers keep running.", "systemctl restart k3s-agent"},
			{"On n1: It stops or hangs again? Read why.", "tail -n 30 /data/k3s/agent/containerd/containerd.log"},
		}},
		{"a worker of k3s", Cause{Fault: fault.Kubelet, Node: node("k3s", false)}, []Step{
			{"On n1: Restart it. Pods keep running.", "systemctl restart k3s-agent"},
			{"On n1: It stops again? Read why.", "journalctl --no-pager -u k3s-agent -n 50"},
		}},
		{"etcd as a service", Cause{Fault: fault.Etcd, Form: fault.Hangs, Node: kubespray}, []Step{
			{"On n1: Restart this member only.", "systemctl restart etcd"},
			{"On n1: It hangs again? Read why.", "journalctl --no-pager -u etcd -n 50"},
			{"On n1: Wait until it has started. Then see how it and the other members are.", "etcdctl endpoint health --cluster"},
		}},
		{"etcd as a service that has stopped", Cause{Fault: fault.Etcd, Form: fault.NotRunning, Node: kubespray}, []Step{
			{"On n1: Start it.", "systemctl restart etcd"},
			{"On n1: Still down? Read why, repair that, and start it again.", "journalctl --no-pager -u etcd -n 50"},
		}},
		{"one service for all", Cause{Fault: fault.Certificates, Node: node("k3s", true)}, []Step{
			{"On n1: Renew the certificates.", "systemctl restart k3s"},
		}},
		{"etcdctl needs certificates", Cause{Fault: fault.EtcdDisk, Node: node("k3s", true)}, []Step{
			{"On n1: See what else writes to the disk, and stop it. If nothing does, the disk is failing, or too slow for etcd.", "pidstat -d 5 1"},
			{"On n1: Is the etcd leader there? Find the ID of another member.", `etcdctl() { command etcdctl --cacert=/var/lib/rancher/k3s/server/tls/etcd/server-ca.crt --cert=/var/lib/rancher/k3s/server/tls/etcd/client.crt --key=/var/lib/rancher/k3s/server/tls/etcd/client.key "$@"; }; etcdctl endpoint status --cluster -w table`},
			{"On n1: Make that member the leader.", "etcdctl move-leader ID"},
		}},
		{"a control plane of somebody else", Cause{Fault: fault.Scheduler, Node: node("managed", false)}, []Step{
			{"The provider of the cluster runs this part: open a support case.", ""},
		}},
		{"a worker complains of the API server", Cause{Fault: fault.APIServer, Form: fault.Hangs, Subject: "10.0.0.9:6443", Node: node("kubeadm", false), Server: server}, []Step{
			{"On cp-1: Restart it.", "crictl stop $(crictl ps -q --name '^kube-apiserver$')"},
			{"On cp-1: It hangs again? Read why.", "ls -t /var/log/pods/kube-system_kube-apiserver-*/*/*.log | head -1 | xargs -r tail -n 30"},
		}},
		{"a worker complains of its load balancer", Cause{Fault: fault.APIServer, Form: fault.Hangs, Subject: "127.0.0.1:6444", Node: node("k3s", false), Server: node("k3s", true)}, []Step{
			{"On n1: Restart it.", "systemctl restart k3s"},
			{"On n1: It hangs again? Read why.", "journalctl --no-pager -u k3s -n 50"},
		}},
		{"kube-proxy in a pod", Cause{Fault: fault.Service, Node: node("kubeadm", false)}, []Step{
			{"Where kubectl works: Restart kube-proxy on n1. It writes its rules again.", "kubectl -n kube-system delete pod -l k8s-app=kube-proxy --field-selector spec.nodeName=n1"},
			{"On n1: See whether there are rules now.", "iptables-save | grep -c KUBE-SVC"},
		}},
		{"several nodes", Cause{Fault: fault.CRI, Nodes: []string{"n1", "n2"}, Node: node("kubeadm", false)}, []Step{
			{"On n1 and n2, one after the other: Restart it. Containers keep running.", "systemctl restart containerd"},
			{"On n1 and n2: It stops or hangs again? Read why.", "journalctl --no-pager -u containerd -n 30"},
		}},
	} {
		if got, _ := For(&tc.cause); !slices.Equal(got, tc.want) {
			t.Errorf("%s:\n%q, want\n%q", tc.name, got, tc.want)
		}
	}
}

// The database is compacted for all members at once: on the second one, the command would fail.
func TestStepsForTheWholeClusterAreDoneOnce(t *testing.T) {
	steps, _ := For(&Cause{Fault: fault.Etcd, Form: fault.QuotaUsed, Nodes: []string{"n1", "n2", "n3"}, Node: Node{Name: "n1"}})
	isElsewhere := func(s Step) bool { return !strings.HasPrefix(s.Text, "On n1: ") }
	if len(steps) != 3 || slices.ContainsFunc(steps, isElsewhere) {
		t.Errorf("the steps are %q", steps)
	}
}

// What a check has found as a name cannot become a command of its own.
func TestQuote(t *testing.T) {
	for name, want := range map[string]string{"a;b": "'a;b'", "it's": `'it'\''s'`, "--x": "x", "[::1]:6443": "'[::1]:6443'", "node-1": "node-1"} {
		if got := Quote(name); got != want {
			t.Errorf("%s becomes %s, not %s", name, got, want)
		}
	}
}

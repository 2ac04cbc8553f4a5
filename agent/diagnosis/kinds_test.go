package diagnosis_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/collectors"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// found is a problem that began in a minute.
func found(minute int, node, check, subject string, status health.Status, reason string) diagnosis.Problem {
	return diagnosis.Problem{Node: node, Result: health.Result{Check: check, Subject: subject, Status: status, Reason: reason, Since: atMinute(minute)}}
}

// TestWhatExplainsWhat has a small example of each kind of incident that is easily judged wrongly.
func TestWhatExplainsWhat(t *testing.T) {
	hungTask := found(4, "n1", "kernel", "containerd-shim", health.Warning, "containerd-shim hangs in the kernel: 1 in the last 10 min")
	hungTask.Breaks = []fault.Name{fault.CRI}

	sameAddress := []diagnosis.Problem{}
	for _, node := range []string{"n1", "n3"} {
		p := found(2, node, "host-network", "n2", health.Warning, "network to n2 leads to another node: n4 has the address 10.0.0.2, too")
		p.Breaks = []fault.Name{fault.Silent}
		sameAddress = append(sameAddress, p)
	}

	quarrel := func(node, other string) diagnosis.Problem {
		p := found(2, node, "etcd", "members", health.Warning, fmt.Sprintf("etcd has members that do not reach each other: %s does not reach %s", node, other))
		p.Fault = fault.EtcdQuorum
		p.Blames = []fault.Suspect{{Fault: fault.Etcd, Where: other}}
		return p
	}

	uselessPod := func(minute int, node string) diagnosis.Problem {
		p := found(minute, node, "pods", "kube-system/metrics-server-6d94bc8694-hx2lk", health.Critical, "pod kube-system/metrics-server-6d94bc8694-hx2lk crashes repeatedly: container metrics-server, 4 restarts")
		p.Breaks = []fault.Name{fault.Nothing}
		return p
	}

	restartedPod := found(1, "n1", "pods", "kube-system/kube-apiserver-n1", health.Warning, "pod kube-system/kube-apiserver-n1 restarts: container kube-apiserver, 4 times, last 7 min ago")
	restartedPod.Breaks = []fault.Name{fault.APIServer}
	noServer := found(8, "n1", "dns", "10.96.0.10:53", health.Critical, "DNS server 10.96.0.10:53 (cluster DNS) does not answer: operation not permitted; the API server lists no ready endpoint of cluster DNS")
	noServer.Blames = []fault.Suspect{{Fault: fault.Pods, Where: "dns"}}
	noServer.Form = fault.NoEndpoints

	noProxy := found(1, "n4", "apiserver", "127.0.0.1:6444", health.Critical, "the proxy for the API server at 127.0.0.1:6444 does not run")
	noProxy.Form = fault.Proxy

	fileServer := func(minute int, node string, status health.Status) diagnosis.Problem {
		p := found(minute, node, "disk", "file server 10.9.0.9", status, "network file system /srv/files (10.9.0.9:/export, nfs4) does not respond: statfs has not returned for 30 s")
		p.Form = fault.NetworkFiles
		p.RulesOut = []fault.Name{fault.Device}
		p.Breaks = []fault.Name{fault.Kernel}
		if status == health.Critical {
			p.Breaks = append(p.Breaks, fault.Kubelet, fault.Pods)
		}
		return p
	}
	silentServer := func(minute int, node string) diagnosis.Problem {
		p := found(minute, node, "kernel", "NFS server 10.9.0.9", health.Warning, "NFS server 10.9.0.9 does not respond, and programs that use its files hang: 1 in the last 10 min")
		p.Breaks = []fault.Name{fault.Kubelet}
		return p
	}

	for _, tc := range []struct {
		name     string
		down     []string
		problems []diagnosis.Problem
		want     []string
	}{
		{
			"the service that runs all parts of a worker has stopped",
			nil,
			[]diagnosis.Problem{
				noProxy,
				found(1, "n4", "cri", "/run/k3s/containerd/containerd.sock", health.Critical, "the container runtime does not run"),
				found(1, "n4", "kubelet", "healthz", health.Critical, "kubelet does not run"),
			},
			[]string{"kubelet: n4", "  cri: n4", "  apiserver: n4"},
		},
		{
			"only pods of cluster DNS explain that it has none",
			nil,
			[]diagnosis.Problem{noServer, restartedPod},
			[]string{"dns: n1", "? pods kube-system/kube-apiserver-n1: n1"},
		},
		{
			"a task that hangs in the kernel stops the runtime, and that the kubelet",
			nil,
			[]diagnosis.Problem{
				found(1, "n1", "cri", "/run/containerd/containerd.sock", health.Critical, "the container runtime does not respond"),
				found(2, "n1", "kubelet", "healthz", health.Critical, "kubelet fails its own checks"),
				hungTask,
			},
			[]string{"kernel containerd-shim: n1", "  cri: n1", "    kubelet: n1"},
		},
		{
			"the kernel also notices that a file server does not respond",
			nil,
			[]diagnosis.Problem{fileServer(1, "n1", health.Warning), silentServer(4, "n1")},
			[]string{"disk file server 10.9.0.9: n1", "  kernel NFS server 10.9.0.9: n1"},
		},
		{
			"a file server with volumes is one cause on all nodes",
			nil,
			[]diagnosis.Problem{
				fileServer(1, "n1", health.Critical),
				fileServer(1, "n2", health.Critical),
				fileServer(2, "n3", health.Warning),
				silentServer(1, "n1"),
				silentServer(4, "n2"),
				silentServer(4, "n3"),
				found(3, "n2", "kubelet", "healthz", health.Critical, "kubelet fails its own checks"),
			},
			[]string{"disk file server 10.9.0.9: n1 n2 n3", "  kubelet: n2", "  kernel NFS server 10.9.0.9: n1 n2 n3"},
		},
		{
			"a file server that does not respond explains no lost packets",
			nil,
			[]diagnosis.Problem{
				fileServer(1, "n1", health.Critical),
				found(2, "n1", "host-network", "n2", health.Critical, "network to n2 loses packets"),
			},
			[]string{"disk file server 10.9.0.9: n1", "host-network: n1"},
		},
		{
			"a node whose address another one has, too, is silent",
			[]string{"n2"},
			sameAddress,
			[]string{"host-network: n2 n4", "  silent: n2"},
		},
		{
			"two members of etcd quarrel, the third is innocent",
			nil,
			[]diagnosis.Problem{quarrel("n1", "n2"), quarrel("n2", "n1")},
			[]string{"? etcd-quorum: n1 n2"},
		},
		{
			"a pod that nothing needs follows from the fault of its node",
			nil,
			[]diagnosis.Problem{
				found(1, "n1", "kubelet", "healthz", health.Critical, "kubelet does not answer"),
				uselessPod(2, "n1"),
			},
			[]string{"kubelet: n1", "  pods kube-system/metrics-server: n1"},
		},
		{
			"a pod that nothing needs is not listed as a cause beside one that does harm",
			nil,
			[]diagnosis.Problem{
				found(3, "n1", "kubelet", "healthz", health.Critical, "kubelet does not answer"),
				uselessPod(1, "n3"),
			},
			[]string{"kubelet: n1", "? pods kube-system/metrics-server: n3"},
		},
		{
			"alone, it is the cause",
			nil,
			[]diagnosis.Problem{uselessPod(1, "n3")},
			[]string{"pods kube-system/metrics-server: n3"},
		},
	} {
		s := diagnosis.Status{Time: atMinute(5), Problems: tc.problems}
		for i := 1; i <= 5; i++ {
			name := fmt.Sprint("n", i)
			n := diagnosis.Node{Node: name, Up: !slices.Contains(tc.down, name), AgeSeconds: new(1.0)}
			if !n.Up {
				n.AgeSeconds = new(150.0)
			}
			if name == "n4" {
				n.Installation.Installer = "k3s"
			}
			s.Nodes = append(s.Nodes, n)
		}
		s.Partition.Down = tc.down
		diagnosis.New(collectors.Faults()).Diagnose(&s)
		if got := tree(&s); !slices.Equal(got, tc.want) {
			t.Errorf("%s\ngot\n\t%s\nwant\n\t%s", tc.name, strings.Join(got, "\n\t"), strings.Join(tc.want, "\n\t"))
		}
	}
}

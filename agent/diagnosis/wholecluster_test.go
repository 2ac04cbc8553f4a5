package diagnosis_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/collectors"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

func TestFaultsOfTheWholeCluster(t *testing.T) {
	cluster := func(name fault.Name, form fault.Form, subject string, blames ...fault.Suspect) diagnosis.Problem {
		p := found(3, "n1", "cluster", subject, health.Critical, "fails")
		p.Fault = name
		p.Form = form
		p.Blames = blames
		return p
	}
	other := func(node, check string) diagnosis.Problem {
		return found(3, node, check, node, health.Critical, "fails")
	}
	blocked := cluster(fault.KubeletAccess, "", "n3", fault.Suspect{Fault: fault.KubeletAccess, Where: "n3"})
	wrongCA := cluster(fault.Admission, fault.Misconfigured, "policy")
	noBackend := cluster(fault.Admission, "", "policy", fault.Suspect{Fault: fault.Kubelet, Where: "n3"}, fault.Suspect{Fault: fault.Overlay, Where: "n3"})
	refused := cluster(fault.Creation, fault.RefusedPods, "kube-system/dns")
	idle := cluster(fault.Scheduler, "", "kube-scheduler", fault.Suspect{Fault: fault.Scheduler, Where: "n2"})
	flood := cluster(fault.Flood, fault.OneClient, "bot")
	flood.Breaks = []fault.Name{fault.APIServer}
	tokens := cluster(fault.Tokens, fault.RefusedTokens, "tokens")
	unknown := cluster(fault.Scheduling, "", "objects", fault.Suspect{Fault: fault.APIServer}, fault.Suspect{Fault: fault.Tokens})
	unknown.Node = "n4"
	unknown.Status = health.Unknown
	fromWorker := found(3, "n4", "apiserver", "n1", health.Critical, "fails")

	type problems = []diagnosis.Problem
	for name, tc := range map[string]struct {
		problems problems
		down     []string
		cause    string // that explains everything
	}{
		"a blocked port is on the kubelet's node": {problems{blocked}, nil, "kubelet-access: n3"},
		"an idle leader is on its node":           {problems{idle}, nil, "scheduler: n2"},
		"a webhook refuses system pods":           {problems{wrongCA, refused}, nil, "admission policy: n1"},
		"a flood slows the API server":            {problems{flood, other("n1", "apiserver")}, nil, "flood bot: n1"},
		"requests pile up without etcd":           {problems{flood, refused, other("n1", "apiserver"), other("n2", "etcd")}, nil, "etcd: n2"},
		"the API server fails":                    {problems{unknown, idle, noBackend, other("n1", "apiserver"), fromWorker}, nil, "apiserver: n1"},
		"a kubelet stops":                         {problems{blocked, noBackend, other("n3", "kubelet")}, nil, "kubelet: n3"},
		"a node dies":                             {problems{blocked, noBackend}, []string{"n3"}, "silent: n3"},
		"pods on all nodes lose the API":          {problems{tokens, unknown, other("n2", "controller-manager"), other("n3", "service"), other("n4", "dns")}, nil, "tokens: n1"},
	} {
		s := diagnosis.Status{Time: atMinute(5), Problems: tc.problems}
		for _, node := range []string{"n1", "n2", "n3", "n4"} {
			s.Nodes = append(s.Nodes, diagnosis.Node{Node: node, Up: !slices.Contains(tc.down, node), AgeSeconds: new(150.0)})
		}
		s.Partition.Down = tc.down
		diagnosis.New(collectors.Faults()).Diagnose(&s)
		if got := tree(&s); got[0] != tc.cause || len(s.Causes)+len(s.Unexplained) != 1 {
			t.Errorf("%s: want only %s, got\n%s", name, tc.cause, strings.Join(got, "\n"))
		}
	}
}

func TestFaultOfTheElectedNode(t *testing.T) {
	expectOutlines(t, map[string]outlined{
		"does not explain what it finds": {`
			0s n1 critical disk /data
			1m n1 critical aggregated-api v1.example.org`,
			"disk n1, aggregated-api n1"},
		"explains that it cannot ask": {`
			0s n1 critical disk /data
			1m n1 unknown aggregated-api v1.example.org`,
			"disk n1"},
	})
}

func TestWorkloadWithoutPods(t *testing.T) {
	expectOutlines(t, map[string]outlined{
		"explains DNS": {`
			0s  n1,n2,n3,n4 critical dns 10.96.0.10:53 form=no-endpoints
			50s n1 critical creation kube-system/coredns form=refused-pods breaks=dns`,
			"creation n1 (dns n1 n2 n3 n4)"},
		"lacks a right": {`
			0s  n1,n2,n3,n4 critical dns 10.96.0.10:53 form=unready-pods blames=pods@dns
			2m  n2 warning pods kube-system/coredns-x7k2p breaks=dns
			50s n1 critical rights account breaks=dns blames=rights`,
			"rights n1 (dns n1 n2 n3 n4) (pods n2)"},
		"explains DNS if they fit nowhere": {`
			0s  n1,n2,n3,n4 critical dns 10.96.0.10:53 form=no-endpoints
			50s n1 critical scheduling scheduling form=no-fitting-node breaks=dns blames=scheduling`,
			"scheduling n1 (dns n1 n2 n3 n4)"},
		"explains Services only where a pod is missing": {`
			0s  n1,n2 critical service 10.96.0.1:443
			50s n1 critical creation kube-system/kube-proxy form=refused-pods breaks=service blames=creation@n2`,
			"creation n2 (service n2), service n1"},
		"explains them anywhere if the nodes are not known": {`
			0s  n3 critical service 10.96.0.1:443
			50s n1 critical creation kube-system/kube-proxy form=refused-pods breaks=service blames=creation`,
			"creation n1 (service n3)"},
		"does not follow from what its pods would need": {`
			0s  n1,n2,n3,n4 critical resolver 192.0.2.53:53
			50s n1 critical creation kube-system/coredns form=refused-pods breaks=dns`,
			"resolver n1 n2 n3 n4, creation n1"},
	})
}

func TestNodeWithoutKubeProxyIsNotOK(t *testing.T) {
	s := parseExample(t, "0s n1 critical creation kube-system/kube-proxy form=refused-pods breaks=service blames=creation@n2")
	prepared.Fresh().Diagnose(s)
	for _, n := range s.Nodes {
		if (n.Status == health.Critical) != (n.Node == "n2") {
			t.Errorf("%s is %v", n.Node, n.Status)
		}
	}
}

func TestWhatConcernsAllComesFirst(t *testing.T) {
	expectOutlines(t, map[string]outlined{
		"a blocked smoke test, and later a pod": {`
			0s  n1 critical smoke admit form=webhook
			14m n3 critical pods kube-system/calico-node breaks=overlay`,
			"smoke n1, pods n3"},
		"a test that fails on one node": {`
			0s  n1 critical smoke start blames=kubelet@n2
			14m n3 critical pods kube-system/calico-node breaks=overlay`,
			"pods n3, smoke n1"},
		"the pod was first": {`
			0s  n3 critical pods kube-system/calico-node breaks=overlay
			14m n1 critical smoke admit form=webhook`,
			"pods n3, smoke n1"},
	})
}

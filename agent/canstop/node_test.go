package canstop

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

func TestStateFromResults(t *testing.T) {
	named := health.Facts{
		{Name: health.NodeResult, Subject: "a", Value: "its node"},
		{Name: health.PodsResult, Subject: "b", Value: "its pods"},
	}
	of030 := health.Facts{{Name: health.Checks, Value: "kubelet pods"}}
	for name, test := range map[string]struct {
		facts          health.Facts
		check, subject string
		status         health.Status
		want           State
	}{
		"not ready":               {named, "a", "its node", health.Critical, State{NotReady: true}},
		"its Node is not known":   {named, "a", "its node", health.Unknown, State{NotReady: true}},
		"it only evicts pods":     {named, "a", "its node", health.Warning, State{}},
		"its pods are not known":  {named, "b", "its pods", health.Unknown, State{PodsUnknown: true}},
		"too many pods fail":      {named, "b", "its pods", health.Critical, State{}},
		"another subject":         {named, "a", "its pods", health.Unknown, State{}},
		"another check":           {named, "b", "its node", health.Unknown, State{}},
		"the facts take priority": {named, "kubelet", "node", health.Critical, State{}},
		"not ready, 0.3.0":        {of030, "kubelet", "node", health.Critical, State{NotReady: true}},
		"pods not known, 0.3.0":   {of030, "pods", "system pods", health.Unknown, State{PodsUnknown: true}},
		"not ready, 0.2.0":        {nil, "kubelet", "node", health.Critical, State{NotReady: true}},
		"pods not known, 0.2.0":   {nil, "pods", "system pods", health.Unknown, State{PodsUnknown: true}},
	} {
		results := []health.Result{{Check: test.check, Subject: test.subject, Status: test.status}}
		if diff := cmp.Diff(test.want, stateOf(&health.Snapshot{Facts: test.facts, Results: results})); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestNodeFromFacts(t *testing.T) {
	server := health.Fact{Name: health.Installation, Subject: "role", Value: "server"}
	member := health.Fact{Name: health.Installation, Subject: "etcdctl", Value: "etcdctl"}
	with := func(checks string, facts ...health.Fact) *health.Snapshot {
		return &health.Snapshot{Facts: append(health.Facts{{Name: health.Checks, Value: checks}}, facts...).Sorted()}
	}
	use := health.Use{Client: health.EtcdClient, Purpose: health.EventsEtcd, Endpoint: "etcd:2379", Hosts: []string{"10.0.0.2", "fd00::2"}}
	const tooOld = "has not reported what it runs, which agents of version 0.2.0 and older cannot"
	for name, test := range map[string]struct {
		snapshot *health.Snapshot
		want     Node
	}{
		"no data": {nil, Node{Silence: "has never sent data", Unchecked: true}},
		"worker":  {with("kubelet", health.Fact{Name: health.KubernetesNode, Value: "n.example"}), Node{KubernetesName: "n.example"}},
		"server":  {with("apiserver kubelet", server), Node{IsServer: true}},
		"addresses, uses and a cordon": {with("kubelet", use.Fact(), health.Fact{Name: health.Addresses, Value: "10.0.0.1 fd00::1"}, health.Fact{Name: health.CordonedSince, Value: health.TimeValue(now)}),
			Node{Uses: []health.Use{use}, Addresses: []string{"10.0.0.1", "fd00::1"}, State: State{CordonedSince: now}}},
		"host of etcd":            {with("etcd", server, member), Node{IsServer: true, HasEtcd: true}},
		"server without checks":   {with("kubelet", server), Node{IsServer: true, Unchecked: true}},
		"worker, 0.2.0":           {withGauge("grapevine_check_status", "check", "kubelet"), Node{Silence: tooOld, IsTooOld: true}},
		"server, 0.2.0":           {withGauge(health.InstallationGauge, "role", "server"), Node{Silence: tooOld, IsTooOld: true, IsServer: true, Unchecked: true}},
		"checks etcd, 0.1.0":      {withGauge("grapevine_check_status", "check", "etcd"), Node{Silence: tooOld, IsTooOld: true, Unchecked: true}},
		"checks scheduler, 0.1.0": {withGauge("grapevine_check_status", "check", "scheduler"), Node{Silence: tooOld, IsTooOld: true, Unchecked: true}},
	} {
		if diff := cmp.Diff(test.want, nodeOf(&clusterview.Node{Up: true, Snapshot: test.snapshot})); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
		if test.snapshot == nil {
			continue
		}
		test.want.IsDown = true
		test.want.Silence = "is down or cut off: it sends no data"
		if diff := cmp.Diff(test.want, nodeOf(&clusterview.Node{Last: test.snapshot})); diff != "" {
			t.Errorf("%s, down (-want +got):\n%s", name, diff)
		}
	}
}

// withGauge returns the snapshot of an agent that sends no facts.
func withGauge(name, label, value string) *health.Snapshot {
	family := health.Family{Name: name, Type: health.Gauge, Series: []health.Series{{Labels: []health.Label{{Name: label, Value: value}}}}}
	return &health.Snapshot{Schema: &health.Schema{Families: []health.Family{family}}, Values: []float64{0}}
}

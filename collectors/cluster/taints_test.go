package cluster

import (
	"fmt"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

func TestSortsOfTaints(t *testing.T) {
	controller := edited([]string{workloadJSON("kube-system", "")}, "web", "vsphere-cloud-controller-manager")
	for taint, want := range map[string]struct {
		form            fault.Form
		program, blames string
	}{
		"repair":                      {fault.ClosedNodes, "", "[]"},
		corev1.TaintNodeUnschedulable: {fault.ClosedNodes, "", "[]"},
		"cloud.google.com/gke-spot":   {fault.ReservedNodes, "", "[]"},
		"example.org/agent-not-ready": {fault.AwaitedProgram, "an add-on", "[]"},

		"node.cilium.io/agent-not-ready":                 {fault.AwaitedProgram, "Cilium", "[]"},
		"node.cloudprovider.kubernetes.io/uninitialized": {fault.AwaitedProgram, "the cloud controller manager", "[pods kube-system/vsphere-cloud-controller-manager]"},
	} {
		server := serve(t, &generated{objects: map[string][]string{
			"nodes":      {nodeJSON("n1", taint), nodeJSON("n2", taint)},
			"pods":       {podJSON("a", ""), podJSON("b", ""), podJSON("c", "")},
			"daemonsets": controller,
		}})
		got := startAgent(t, emptyNode(t), server.kubeconfig, noon).runs(t, 4).Expect("scheduling", health.Critical, taint, want.program)
		if got.Form != want.form || got.Names[fault.ProgramBlank] != want.program || fmt.Sprint(got.Blames) != want.blames {
			t.Errorf("%s: got %+v", taint, got.Result)
		}
	}
}

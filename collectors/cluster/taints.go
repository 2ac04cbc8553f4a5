package cluster

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
	"github.com/grapevine-mesh/grapevine/internal/fault"
)

// remover is a program that removes a taint when it has set a node up.
type remover struct {
	keys      *lazy.Regexp // of its taints
	name      string
	workloads *lazy.Regexp // their names; nil: not known
}

// removers has the known programs, and then how the taints of other ones are usually named.
var removers = []remover{
	{lazy.MustCompile(`^node\.cloudprovider\.kubernetes\.io/uninitialized$`), "the cloud controller manager", lazy.MustCompile(`cloud-(controller|provider|node-manager)|(^|-)(ccm|cpi)$`)},
	{lazy.MustCompile(`^node\.cilium\.io/agent-not-ready$`), "Cilium", lazy.MustCompile(`^cilium(-operator)?$`)},
	{lazy.MustCompile(`^ebs\.csi\.aws\.com/agent-not-ready$`), "the EBS CSI driver", lazy.MustCompile(`^ebs-csi-node$`)},
	{lazy.MustCompile(`^efs\.csi\.aws\.com/agent-not-ready$`), "the EFS CSI driver", lazy.MustCompile(`^efs-csi-node$`)},
	{lazy.MustCompile(`^cni\.istio\.io/not-ready$`), "the CNI plugin of Istio", lazy.MustCompile(`^istio-cni-node$`)},
	{lazy.MustCompile(`^karpenter\.sh/unregistered$`), "Karpenter", lazy.MustCompile(`^karpenter$`)},
	{lazy.MustCompile(`^node\.cluster\.x-k8s\.io/uninitialized$`), "Cluster API", nil},
	{lazy.MustCompile(`(?i)not-?ready$|uninitialized$|unregistered$|^(startup|ignore)-taint\.|^readiness\.k8s\.io/`), "an add-on", nil},
}

// removerOf returns nil for a taint that no program is known to remove.
func removerOf(taint corev1.Taint) *remover {
	if i := slices.IndexFunc(removers, func(r remover) bool { return r.keys.MatchString(taint.Key) }); i >= 0 {
		return &removers[i]
	}
	return nil
}

// poolTaints are given to a pool of nodes by its provider.
var poolTaints = []string{
	corev1.LabelArchStable, "nvidia.com/gpu", "kubernetes.azure.com/scalesetpriority", "cloud.google.com/gke-spot",
}

// formOfTaint returns the form for a taint: one that a program has to remove, one that nodes keep by design, or a leftover.
func (o *objects) formOfTaint(taint corev1.Taint) fault.Form {
	runsWithIt := func(w workload) bool {
		isApplication := !slices.Contains(o.namespaces, w.namespace)
		return isApplication && w.available > 0 && slices.Contains(w.tolerated, taint.Key)
	}
	switch {
	case removerOf(taint) != nil:
		return fault.AwaitedProgram
	case strings.HasPrefix(taint.Key, "node."): // a state of the node, such as a cordon, which operators tolerate
		return fault.ClosedNodes
	case slices.Contains(poolTaints, taint.Key), slices.ContainsFunc(o.deployments.All(), runsWithIt):
		return fault.ReservedNodes
	}
	return fault.ClosedNodes
}

// blameRemover names the program that has to remove a taint, and lets its pods explain the finding.
func (o *objects) blameRemover(finding *check.Finding, taint corev1.Taint) {
	program := removerOf(taint)
	if program == nil {
		return
	}
	finding.Fills(fault.ProgramBlank, program.name)
	own := slices.DeleteFunc(o.workloads(), func(w workload) bool { return program.workloads == nil || !program.workloads.MatchString(w.name) })
	for _, w := range own[:min(len(own), maxNamedPods)] {
		finding.Suspects(fault.Pods, w.String())
	}
}

package diagnosis

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// statedBlame returns the first fault that the error of p names and that tells more than p itself. Its Fault is empty
// if there is none.
func (p *problem) statedBlame() fault.Suspect {
	for _, b := range p.StatedBlames() {
		if b.Fault != fault.Any && b.Fault != p.fault.Name {
			return b
		}
	}
	return fault.Suspect{Fault: p.component}
}

// lenderOf returns the fault whose steps replace those of p, or nil. That is what the error of p names, unless a check
// has found it healthy.
func (c *clusterState) lenderOf(p *problem) *knownFault {
	blamed := p.statedBlame()
	f := c.engine.faults[blamed.Fault]
	if f == nil {
		return nil
	}
	nodes := []string{cmp.Or(c.nodeAt(blamed.Where), p.Node)}
	if blamed.Where == "" && f.RunsOn != fault.AllNodes && !c.isChecked(f, p.Node) {
		nodes = slices.Collect(maps.Keys(c.listed))
	}
	isChecked := slices.ContainsFunc(nodes, func(node string) bool { return c.isChecked(f, node) })
	isFaulty := slices.ContainsFunc(c.sites[f.Name], func(site string) bool { return slices.Contains(nodes, site) })
	if isChecked && !isFaulty {
		return nil
	}
	return f
}

// isChecked reports whether the check that would find a fault has a result on a node.
func (c *clusterState) isChecked(f *knownFault, node string) bool {
	n := c.listed[node]
	if n == nil || !n.Up {
		return false
	}
	status, isListed := n.Checks[f.Check]
	runs := isListed || len(c.listed) > maxNodesWithAllChecks // a large cluster does not list checks that are OK
	return runs && status != health.Unknown
}

// findNamedPod explains a problem by a pod that its check names. Either check may notice it first.
func findNamedPod(c *clusterState, p *problem) *problem {
	if !slices.ContainsFunc(p.Blames, isAboutPod) {
		return nil
	}
	for _, pod := range c.suspectsOn(anyNode, role{fault: fault.Pods}) {
		if p.namesPod(pod) {
			return pod
		}
	}
	return nil
}

// isAboutPod reports whether a blame names a pod or workload, as NAMESPACE/NAME.
func isAboutPod(blamed fault.Suspect) bool {
	return blamed.Fault == fault.Pods && strings.Contains(blamed.Where, "/")
}

// namesPod reports whether p blames the pod that another problem is about, or its workload.
func (p *problem) namesPod(pod *problem) bool {
	return pod.fault.Name == fault.Pods && slices.ContainsFunc(p.Blames, func(b fault.Suspect) bool {
		return isAboutPod(b) && slices.Contains([]string{pod.Subject, withoutHashes(pod.Subject)}, b.Where)
	})
}

package diagnosis

import (
	"iter"
	"slices"

	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// maxSuspects of one kind are looked at in one place, so that time grows linearly with the number of problems.
const maxSuspects = 50

// area is where a cause is searched for, and how strictly.
type area struct {
	nodes    []string
	anyNode  bool // also elsewhere, for what may explain the problem from there
	warnings bool // a warning may explain what is critical
}

// link is the claim that a suspect explains an effect.
type link struct {
	effect, suspect *problem
	via             *explanation // how the effect depends on the suspect
	warnings        bool         // as in area
}

// isMilder reports whether the suspect is less severe than the effect.
func (l link) isMilder() bool { return l.effect.Status.WorseThan(l.suspect.Status) }

// isStated reports whether the check of the suspect says that it leads to the effect.
func (l link) isStated() bool { return l.via.role.kind == breaksFault && len(l.via.path) == 0 }

// isItsPod reports whether the suspect is a pod that provides what has failed, such as that of a network plugin.
func (l link) isItsPod() bool { return l.isStated() && l.suspect.fault.whole != "" }

// skipped returns how many faults are between the effect and the suspect. None of them explains the effect, since the
// nearest suspect wins. They do not speak against a suspect that names its reason, such as a duplicate address.
func (l link) skipped() int {
	switch {
	case l.suspect.namesReason():
		return 0
	case l.via.role.kind == isFault:
		return max(len(l.via.path)-1, 0)
	}
	return len(l.via.path)
}

// isGuess reports whether nothing shows that the suspect leads to the effect: the effect is not known to use it, or it is
// a warning, and what is between them works.
func (l link) isGuess() bool {
	isIndirectWarning := l.suspect.Status == health.Warning && l.skipped() > 0
	return l.via.guess || isIndirectWarning
}

// findCause returns what the first successful lead finds, or nil.
func (c *clusterState) findCause(p *problem) *problem {
	for _, lead := range c.engine.leads {
		if cause := lead.apply(c, p); cause != nil {
			return cause
		}
	}
	return nil
}

// search returns the first suspect that no veto rejects, in the order of the explanations.
func (c *clusterState) search(p *problem, explanations []explanation, in area) *problem {
	for i := range explanations {
		x := &explanations[i]
		for suspect := range c.suspectsIn(in, x) {
			if l := (link{p, suspect, x, in.warnings}); c.allows(l) {
				p.guessed = l.isGuess()
				return suspect
			}
		}
	}
	return nil
}

func (c *clusterState) allows(l link) bool {
	for i := range c.engine.vetoes {
		if c.engine.vetoes[i].apply(c, l) {
			return false
		}
	}
	return l.suspect != l.effect
}

// suspectsIn yields the problems in an area that fit an explanation.
func (c *clusterState) suspectsIn(in area, x *explanation) iter.Seq[*problem] {
	return func(yield func(*problem) bool) {
		byNode := c.suspects[x.role]
		for _, node := range in.nodes {
			for _, suspect := range byNode[node] {
				if !yield(suspect) {
					return
				}
			}
		}
		if !in.anyNode || !x.anyNode {
			return
		}
		for _, suspect := range byNode[anyNode] {
			if !yield(suspect) {
				return
			}
		}
	}
}

func (c *clusterState) suspectsOn(node string, r role) []*problem { return c.suspects[r][node] }

// nodesBehind returns the nodes that p is about, with those that it does not name.
func (c *clusterState) nodesBehind(p *problem) []string {
	switch {
	case p.fault.ClusterWide && p.Status != health.Unknown:
		// A full disk of the node that has asked does not explain that pods are refused, nor does one of a node that lacks them.
		behind := p.nodes[1+len(p.accused):]
		if slices.Contains(c.blamedNodes(p, fault.Silent), p.Node) { // it has also held the address, for example
			return append([]string{p.Node}, behind...)
		}
		return behind
	case p.isLoadBalancer():
		return append(slices.Clip(p.nodes), c.controlPlane...)
	case p.fault.OfAnyMember:
		return append(slices.Clip(p.nodes), c.etcdNodes...)
	}
	return p.nodes
}

// possibleExplanations returns the explanations of a fault for which there is a problem somewhere.
func (c *clusterState) possibleExplanations(f *knownFault) []explanation {
	possible, ok := c.possible[f]
	if !ok {
		possible = slices.DeleteFunc(slices.Clone(f.explanations), func(x explanation) bool { return c.suspects[x.role] == nil })
		c.possible[f] = possible
	}
	return possible
}

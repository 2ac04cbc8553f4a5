package diagnosis

import (
	"cmp"
	"slices"

	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// findOriginal explains a problem by what another check reports of the same thing, because that check says more. So a
// kubelet that exits at each start remains one cause, whether its unit or its health check shows it first.
func findOriginal(_ *clusterState, p *problem) *problem { return p.original }

// matchOriginals finds the originals of all problems that name one. A problem that has its original explains nothing itself.
func (c *clusterState) matchOriginals() {
	worst := map[mention]*problem{}
	for _, p := range c.problems {
		isAboutOwnNode := !p.standsForOthers && len(p.accused) == 0
		if isAboutOwnNode && !p.harmless && worst[p.identity()] == nil {
			worst[p.identity()] = p
		}
	}
	for _, p := range c.problems {
		p.match(worst)
	}
}

// identity returns what a problem is about: its subject if the subjects of its fault are independent, otherwise its node.
func (p *problem) identity() mention {
	if p.fault.Each {
		return mention{p.fault.Name, p.Subject}
	}
	return mention{p.fault.Name, p.Node}
}

// match sets the original of p, if all that it is the same as is reported.
// Until then, p has the ID of the subject that it names, so that the original continues the same incident.
func (p *problem) match(reported map[mention]*problem) {
	var first *problem
	for _, same := range p.SameAs {
		original := reported[mention{same.Fault, cmp.Or(same.Where, p.Node)}]
		if original != nil && original.canReplace(p) {
			first = cmp.Or(first, original)
			continue
		}
		if same.Where != "" {
			p.id = idOfEach(string(same.Fault), same.Where)
		}
		return
	}
	p.original = first
}

// canReplace reports whether p can be shown as the cause in place of a problem that is the same.
func (p *problem) canReplace(other *problem) bool {
	hidesHarm := !other.harmless && other.Status.WorseThan(p.Status)
	return p.Status != health.Unknown && !hidesHarm
}

// isSameAs reports whether another check would report p as this fault.
func (p *problem) isSameAs(name fault.Name) bool {
	return slices.ContainsFunc(p.SameAs, func(same fault.Suspect) bool { return same.Fault == name })
}

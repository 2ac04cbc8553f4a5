package page

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

// neighbour is a node that another one probes, or that probes it.
type neighbour struct {
	Name string
	Zone string
	To   direction // to the neighbour
	From direction // from it
}

// direction is from one node to another, in both networks. Nil: it is not probed.
type direction struct{ Node, Pods *path }

// neighboursOf returns the neighbours of a node, by zone and name.
func neighboursOf(view *clusterview.View, node string, nodePaths, podPaths []path) (neighbours []neighbour) {
	byName := map[string]*neighbour{}
	get := func(name string) *neighbour {
		if byName[name] == nil {
			other, _ := view.Node(name)
			byName[name] = &neighbour{Name: name, Zone: other.Member.Tags["zone"]}
		}
		return byName[name]
	}
	directionOf := func(p *path) *direction {
		switch node {
		case p.From:
			return &get(p.To).To
		case p.To:
			return &get(p.From).From
		}
		return &direction{} // it is between other nodes
	}
	for i := range nodePaths {
		directionOf(&nodePaths[i]).Node = &nodePaths[i]
	}
	for i := range podPaths {
		directionOf(&podPaths[i]).Pods = &podPaths[i]
	}
	for _, n := range byName {
		neighbours = append(neighbours, *n)
	}
	slices.SortFunc(neighbours, func(a, b neighbour) int { return cmp.Or(cmp.Compare(a.Zone, b.Zone), cmp.Compare(a.Name, b.Name)) })
	return neighbours
}

// Reach says in one sentence how the node reaches its neighbours, and they it.
func (p *nodePage) Reach() string {
	probed := 0
	lossy := 0
	slowest := 0.0
	for _, n := range p.Neighbours {
		for _, one := range []*path{n.To.Node, n.From.Node} {
			if one == nil {
				continue
			}
			probed++
			slowest = max(slowest, one.RoundTrip)
			if one.Loss > 0 {
				lossy++
			}
		}
	}
	switch {
	case probed == 0:
		return "Nobody has probed it lately."
	case lossy > 0:
		return fmt.Sprintf("%d of %s lose packets.", lossy, text.Plural(probed, "path"))
	}
	return fmt.Sprintf("No packet is lost on %s. The slowest answer takes %s.", text.Plural(probed, "path"), shortSeconds(slowest))
}

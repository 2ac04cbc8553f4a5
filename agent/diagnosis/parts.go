package diagnosis

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/health"
)

// Groups returns the causes and the unexplained groups, each followed by its effects.
func (s *Status) Groups() (all []*Group) {
	for _, g := range s.Roots() {
		all = append(all, g.WithEffects()...)
	}
	return all
}

// WithEffects returns g, followed by all its effects and theirs.
func (g *Group) WithEffects() []*Group {
	all := []*Group{g}
	for i := range g.Effects {
		all = append(all, g.Effects[i].WithEffects()...)
	}
	return all
}

// MoreCauses lists the causes after the first n, without their effects.
func (s *Status) MoreCauses(n int) (more []Group) {
	for i := range s.Causes[min(n, len(s.Causes)):] {
		g := s.Causes[n+i].Group
		g.Effects = nil
		more = append(more, g)
	}
	return more
}

// SplitUnexplained sorts what is unexplained into what has no known cause, and what is
// recovering from a cause that is over.
func (s *Status) SplitUnexplained() (unknown, recovering []Group) {
	for _, g := range s.Unexplained {
		if g.Followed != "" {
			recovering = append(recovering, g)
		} else {
			unknown = append(unknown, g)
		}
	}
	return unknown, recovering
}

// Headline is what to say first when there is no cause.
func (s *Status) Headline() string {
	if s.Status == health.OK {
		return "nothing is wrong"
	}
	if len(s.Unexplained) > 0 {
		return s.Unexplained[0].Text
	}
	for i := range s.Nodes {
		if n := &s.Nodes[i]; n.Status == s.Status {
			return n.Node + ": " + cmp.Or(n.Reason, s.reasonOf(n))
		}
	}
	return "no node is known"
}

// reasonOf returns the reason of the first result that gives a node its status.
func (s *Status) reasonOf(n *Node) string {
	i := slices.IndexFunc(s.Problems, func(p Problem) bool { return p.Node == n.Node && p.Status == n.Status })
	if i < 0 {
		return "not all results are known yet"
	}
	return s.Problems[i].Reason
}

// NodesUp returns the names of the nodes that are up.
func (s *Status) NodesUp() (names []string) {
	for i := range s.Nodes {
		if s.Nodes[i].Up {
			names = append(names, s.Nodes[i].Node)
		}
	}
	return names
}

// Places returns where g is, for people: its nodes, or the cluster.
func (g Group) Places() []string {
	if g.ClusterWide {
		return []string{"the cluster"}
	}
	return g.Nodes
}

// ShortNodes names one or two nodes, and counts more.
func ShortNodes(nodes []string) string {
	if len(nodes) > 2 {
		return fmt.Sprintf("%d nodes", len(nodes))
	}
	return strings.Join(nodes, ", ")
}

// Clock is the time of day, with the date if that is not today.
func (s *Status) Clock(t time.Time) string {
	t = t.UTC()
	switch {
	case t.IsZero():
		return "?"
	case s.Time.Sub(t) > 24*time.Hour:
		return t.Format("Jan 2 15:04")
	}
	return t.Format("15:04:05")
}

// on reports whether g or something that follows from it is on a node.
func (g *Group) on(node string) bool {
	return slices.Contains(g.Nodes, node) || slices.ContainsFunc(g.Effects, func(effect Group) bool { return effect.on(node) })
}

// OfNode is s with the problems of one node only, and whether that is known.
func (s *Status) OfNode(name string) (Status, bool) {
	i := slices.IndexFunc(s.Nodes, func(n Node) bool { return n.Node == name })
	if i < 0 {
		return Status{}, false
	}
	of := *s
	of.Status, of.Nodes = s.Nodes[i].Status, s.Nodes[i:i+1]
	of.Causes = slices.DeleteFunc(slices.Clone(s.Causes), func(c Cause) bool { return !c.on(name) })
	of.Unexplained = slices.DeleteFunc(slices.Clone(s.Unexplained), func(g Group) bool { return !g.on(name) })
	isElsewhere := func(p Problem) bool { return p.Node != name }
	of.Problems = slices.DeleteFunc(slices.Clone(s.Problems), isElsewhere)
	of.Ignored = slices.DeleteFunc(slices.Clone(s.Ignored), isElsewhere)
	return of, true
}

package page

import (
	"slices"
	"strings"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/agent/report"
)

// maxNamedNodes is how many nodes of a large cluster are shown by name instead of as dots.
const maxNamedNodes = 100

// groupsByNode returns for each node the problems that it has, in the form in which a filter can select them.
func groupsByNode(s *diagnosis.Status) map[string][]string {
	byNode := map[string][]string{}
	for _, g := range s.Groups() {
		word := groupWord(g)
		for _, node := range g.Nodes {
			if !slices.Contains(byNode[node], word) {
				byNode[node] = append(byNode[node], word)
			}
		}
	}
	return byNode
}

// groupPrefix begins a word that selects exactly the nodes of one problem.
const groupPrefix = "problem:"

// groupWord is the name of a group as one word of a filter.
func groupWord(g *diagnosis.Group) string {
	return groupPrefix + strings.ToLower(strings.Join(strings.Fields(g.ID), "_"))
}

// ProblemsOf are the problems of a node, as words for the filter.
func (p *pageData) ProblemsOf(node string) string { return strings.Join(p.groupIDs[node], " ") }

// Matches reports whether a node has all words of the filter, in its description or its problems. A word that
// begins with groupPrefix has to be the whole name of a problem.
func (p *pageData) Matches(n diagnosis.Node) bool {
	if p.Filter == "" {
		return true
	}
	problems := p.groupIDs[n.Node]
	description := strings.ToLower(describeNode(n) + " " + strings.Join(problems, " "))
	for _, word := range strings.Fields(strings.ToLower(p.Filter)) {
		matches := strings.Contains(description, word)
		if strings.HasPrefix(word, groupPrefix) {
			matches = slices.Contains(problems, word)
		}
		if !matches {
			return false
		}
	}
	return true
}

// nodeDot is a node of a large cluster, which has a dot or its name.
type nodeDot struct {
	Name     string
	Status   string
	Facts    string
	Problems string // as words for the filter
	IsOther  bool   // the filter does not select it
}

// Dots returns how the nodes of a large cluster are shown.
func (p *pageData) Dots(nodes []diagnosis.Node) []nodeDot {
	dots := make([]nodeDot, len(nodes))
	for i, n := range nodes {
		dots[i] = nodeDot{
			Name:     n.Node,
			Status:   report.StatusWord(n),
			Facts:    describeFacts(n),
			Problems: p.ProblemsOf(n.Node),
			IsOther:  !p.Matches(n),
		}
	}
	return dots
}

// Matching returns those of the nodes that the filter selects.
func (p *pageData) Matching(nodes []diagnosis.Node) (matching []diagnosis.Node) {
	if p.Filter == "" {
		return nodes
	}
	for _, n := range nodes {
		if p.Matches(n) {
			matching = append(matching, n)
		}
	}
	return matching
}

// ShowsNames reports whether the nodes of a large cluster are shown by name instead of as dots.
func (p *pageData) ShowsNames() bool {
	return p.Filter != "" && len(p.Matching(p.Nodes)) <= maxNamedNodes
}

// Names returns the names of the nodes that a filter selects, one in a line.
func Names(status diagnosis.Status, filter string) string {
	p := &pageData{Request: Request{Filter: filter}, groupIDs: groupsByNode(&status)}
	var lines strings.Builder
	for _, n := range p.Matching(status.Nodes) {
		lines.WriteString(n.Node + "\n")
	}
	return lines.String()
}

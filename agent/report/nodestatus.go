package report

import (
	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// silent is what pages and texts call nodes whose data does not arrive.
const silent = "silent"

// StatusWord is the status of a node in a word, which also selects the shape of its mark on pages.
func StatusWord(n diagnosis.Node) string {
	if !n.Up {
		return silent
	}
	return n.Status.String()
}

// StatusCount is how many nodes have a status.
type StatusCount struct {
	Word  string
	Nodes int
}

// CountStatuses counts the nodes by their status, the worst first.
func CountStatuses(nodes []diagnosis.Node) (counts []StatusCount) {
	words := map[string]int{}
	for i := range nodes {
		words[StatusWord(nodes[i])]++
	}
	for _, word := range []string{health.Critical.String(), health.Warning.String(), silent, health.Unknown.String(), health.OK.String()} {
		if words[word] > 0 {
			counts = append(counts, StatusCount{Word: word, Nodes: words[word]})
		}
	}
	return counts
}

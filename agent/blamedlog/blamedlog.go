// Package blamedlog finds the reason for a fault that only other nodes see. The node that a problem blames reads the
// logs that the fault declares, and publishes the masked line as a fact.
package blamedlog

import (
	"cmp"
	"encoding/json"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

// Line is an error that a blamed node has found.
type Line struct {
	health.LogLine
	Node string
}

// Lines has the lines that nodes have published, by the subjects of their facts.
type Lines map[string]Line

// In returns the lines of the nodes that are up. It is nil if there are none.
func In(view *clusterview.View) (lines Lines) {
	for i := range view.Nodes {
		n := &view.Nodes[i]
		for _, fact := range n.Snapshot.FactsOf(health.BlamedLog) {
			var line health.LogLine
			if !n.Up || json.Unmarshal([]byte(fact.Value), &line) != nil || line.Text == "" {
				continue
			}
			if lines == nil {
				lines = Lines{}
			}
			lines[fact.Subject] = Line{*line.Bounded(), n.Name}
		}
	}
	return lines
}

// For returns the lines that explain a problem.
func (lines Lines) For(problem *health.Result) (found []Line) {
	if len(lines) == 0 {
		return nil
	}
	for _, blamed := range problem.Blames {
		if line, exists := lines[factSubject(problem, blamed)]; exists {
			found = append(found, line)
		}
	}
	return found
}

// factSubject is the same for all nodes that report a problem.
func factSubject(problem *health.Result, blamed fault.Suspect) string {
	return strings.Join([]string{string(faultOf(problem)), string(problem.Form), problem.Subject, blamed.String()}, " ")
}

func faultOf(problem *health.Result) fault.Name {
	return cmp.Or(problem.Fault, fault.Name(problem.Check))
}

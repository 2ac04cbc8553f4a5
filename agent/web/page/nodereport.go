package page

import (
	"math"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

// NodeReport is what a node says of itself when another one asks. It has what frames do not have: all measured
// values.
type NodeReport struct {
	Results []reportedResult `json:"results"`

	// These are for very large clusters, in which most nodes do not have the metrics of the others.

	Facts     nodeFacts `json:"facts"`
	NodePaths []path    `json:"node_paths"` // to its neighbours
	PodPaths  []path    `json:"pod_paths"`
}

// reportedResult is the result for one subject of a check.
type reportedResult struct {
	Check    string               `json:"check"`
	Subject  string               `json:"subject"`
	Status   health.Status        `json:"status"`
	Reason   string               `json:"reason"`
	Log      *diagnosis.LastError `json:"log,omitempty"`
	Age      float64              `json:"age"` // seconds since the status last changed: clocks may differ
	Measured []health.Measure     `json:"measured"`
}

// NewNodeReport returns what a node says of itself.
func NewNodeReport(node clusterview.Node, results []health.Result) *NodeReport {
	report := &NodeReport{Results: []reportedResult{}}
	if node.Snapshot != nil {
		report.Facts = factsOf(node.Snapshot)
		report.NodePaths = nodeNetwork.pathsFrom(&node)
		report.PodPaths = podNetwork.pathsFrom(&node)
	}
	for _, r := range results {
		reported := reportedResult{Check: r.Check, Subject: r.Subject, Status: r.Status, Reason: r.Reason}
		if r.Log != nil {
			reported.Log = &diagnosis.LastError{LogLine: *r.Log, Node: node.Name}
		}
		reported.Age = max(0, time.Since(r.Since).Seconds())
		for _, m := range r.Measures {
			if isFinite(m.Value) && isFinite(m.Warning) && isFinite(m.Critical) { // JSON has no other numbers
				reported.Measured = append(reported.Measured, m)
			}
		}
		report.Results = append(report.Results, reported)
	}
	return report
}

func isFinite(v float64) bool { return math.Abs(v) <= math.MaxFloat64 }

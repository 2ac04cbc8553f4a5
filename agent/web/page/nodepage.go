package page

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/canstop"
	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/change"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

// nodePage shows one node: what it has measured, whom it reaches, and what was wrong lately.
type nodePage struct {
	diagnosis.Node
	IsKnown    bool   // false: the cluster has no such node
	Silent     string // why the node did not report its values; empty: it did
	Results    []nodeResult
	Accusation string // what other nodes say about it; empty: nothing bad
	Neighbours []neighbour
	About      nodeFacts
	CanStop    *canstop.Answer // may be nil
	Week       *historyPage    // the last seven days; nil: there is no history
}

// nodeResult is the result for one subject of a check, with all that was measured.
type nodeResult struct {
	Check    string
	Subject  string
	Status   health.Status
	Reason   string               // what is wrong, or what the check notes while nothing is
	Log      *diagnosis.LastError // may be nil
	When     string               // since when it has this status; empty: not known
	Measures []measure
	Runbook  string // of what is wrong; may be empty
}

// nodeFacts describe the node itself.
type nodeFacts struct {
	Booted time.Time `json:"booted,omitzero"` // zero: not known
	Kernel string    `json:"kernel"`
	Arch   string    `json:"arch"`
	OS     string    `json:"os"`

	Versions []string `json:"versions,omitempty"` // each with its program
	Taints   string   `json:"taints,omitempty"`
	Pods     *int     `json:"pods,omitempty"` // nil: not known
}

const week = 7 * 24 * time.Hour

// newNodePage returns the page of the only node in status.
func newNodePage(status *diagnosis.Status, in *Input) *nodePage {
	p := &nodePage{Node: status.Nodes[0]}
	view := in.Cluster
	node, isKnown := view.Node(p.Node.Node)
	if !isKnown {
		return p
	}
	p.IsKnown = true
	p.CanStop = in.CanStop
	report := in.Report
	if report == nil {
		p.Silent = fmt.Sprintf("%s did not report its measured values: %s. These are its last results, as %s knows them.", node.Name, in.ReportError, status.Node)
		p.Results = sharedResults(&node, status)
	} else {
		p.Results = reportedResults(node.Name, report, status)
	}
	p.addRunbooks(status)
	p.removeRepeatedErrors(status.Causes)
	p.About = factsOf(node.Snapshot)
	if report != nil {
		p.About.Pods = report.Facts.Pods
	}
	nodePaths := nodeNetwork.paths(&view)
	podPaths := podNetwork.paths(&view)
	if !view.Complete && report != nil {
		p.About = report.Facts
		nodePaths = report.NodePaths
		podPaths = report.PodPaths
	}
	p.Neighbours = neighboursOf(&view, node.Name, nodePaths, podPaths)
	p.Accusation = accusation(p.Neighbours, node.Name)
	if in.Past != nil {
		p.Week = newHistoryPage(timeRange{From: status.Time.Add(-week), To: status.Time}, node.Name, "", in.Past, status.Time)
	}
	return p
}

// removeRepeatedErrors removes the errors of results that the page shows with their cause.
func (p *nodePage) removeRepeatedErrors(causes []diagnosis.Cause) {
	for i := range p.Results {
		r := &p.Results[i]
		for j := range causes {
			if r.Log.IsAmong(causes[j].Evidence()) {
				r.Log = nil
			}
		}
	}
}

// reportedResults are results as the node itself has them.
func reportedResults(node string, report *NodeReport, status *diagnosis.Status) (results []nodeResult) {
	for _, r := range report.Results {
		results = append(results, nodeResult{
			Check:    r.Check,
			Subject:  r.Subject,
			Status:   r.Status,
			Reason:   r.Reason,
			Log:      r.Log,
			When:     status.Clock(r.start(node, status)),
			Measures: closestMeasures(r.Measured),
		})
	}
	return results
}

// start returns when a result of a node began. For a problem it uses the time from the status, so that all pages and
// commands show the same time.
func (r *reportedResult) start(node string, status *diagnosis.Status) time.Time {
	if r.Status != health.OK {
		for i := range status.Problems {
			if p := &status.Problems[i]; p.Node == node && p.Check == r.Check && p.Subject == r.Subject {
				return p.Start()
			}
		}
	}
	return status.Time.Add(-time.Duration(r.Age * float64(time.Second)))
}

// sharedResults are results as all nodes have them, without measured values.
func sharedResults(node *clusterview.Node, status *diagnosis.Status) (results []nodeResult) {
	for _, p := range diagnosis.Results(node, status.Time) {
		r := nodeResult{Check: p.Check, Subject: p.Subject, Status: p.Status, Reason: p.Reason, Log: p.LastError()}
		if !p.Since.IsZero() { // of what is ok, others do not know it
			r.When = status.Clock(p.Start())
		}
		results = append(results, r)
	}
	return results
}

// closestMeasures returns one value for each setting that limits it: the closest to the limit, where for example
// several addresses of a node were measured.
func closestMeasures(all []health.Measure) (closest []measure) {
	for _, measured := range all {
		m := measure{measured}
		i := slices.IndexFunc(closest, func(other measure) bool { return other.What == m.What && other.Unit == m.Unit })
		switch {
		case !m.HasLimit():
		case i < 0:
			closest = append(closest, m)
		case m.Position() > closest[i].Position():
			closest[i] = m
		}
	}
	return closest
}

// addRunbooks names the runbook of each result that is not OK, as the diagnosis has found it.
func (p *nodePage) addRunbooks(status *diagnosis.Status) {
	for _, g := range status.Groups() {
		for i := range p.Results {
			r := &p.Results[i]
			coversSubject := g.Subject == "" || g.Subject == r.Subject
			isSame := r.Check == g.Check && coversSubject && slices.Contains(g.Nodes, p.Node.Node)
			if isSame && r.Status != health.OK && r.Runbook == "" {
				r.Runbook = g.Runbook
			}
		}
	}
}

// factsOf reads what a node says about itself in its metrics.
func factsOf(snapshot *health.Snapshot) (facts nodeFacts) {
	for _, seconds := range snapshot.Gauge("grapevine_node_boot_timestamp_seconds") {
		facts.Booted = time.Unix(int64(seconds), 0)
	}
	for labels := range snapshot.Gauge("grapevine_node_info") {
		facts.Kernel = health.LabelValue(labels, "kernel")
		facts.Arch = health.LabelValue(labels, "arch")
		facts.OS = health.LabelValue(labels, "os")
	}
	for _, f := range snapshot.FactsOf(health.Setup) {
		switch key := change.ParseKey(f.Subject); key.Kind {
		case change.Version:
			facts.Versions = append(facts.Versions, key.Name+" "+f.Value)
		case change.Taints:
			facts.Taints = f.Value
		}
	}
	if facts.OS == "unknown" {
		facts.OS = "System"
	}
	return facts
}

// Problems are the results that are not OK, the worst first.
func (p *nodePage) Problems() []nodeResult {
	problems := slices.DeleteFunc(slices.Clone(p.Results), func(r nodeResult) bool { return r.Status == health.OK })
	slices.SortStableFunc(problems, func(a, b nodeResult) int { return b.Status.Compare(a.Status) })
	return problems
}

// Closest is the value that is closest to its limit; nil if none has used up half of it.
func (p *nodePage) Closest() *measureRow {
	var closest *measureRow
	for i := range p.Results {
		r := &p.Results[i]
		for j := range r.Measures {
			m := &r.Measures[j]
			isClose := m.Status() == health.OK && m.Position() >= scaleWarning/2
			isClosest := closest == nil || m.Position() > closest.Measure.Position()
			if isClose && isClosest {
				closest = &measureRow{nodeResult: r, Measure: m}
			}
		}
	}
	return closest
}

// accusation says which nodes get no answer from this one. One alone proves nothing.
func accusation(neighbours []neighbour, node string) string {
	var unanswered []string
	asked := 0
	for _, n := range neighbours {
		if n.From.Node != nil {
			asked++
			if n.From.Node.Loss >= 1 {
				unanswered = append(unanswered, n.Name)
			}
		}
	}
	if len(unanswered) < 2 {
		return ""
	}
	return fmt.Sprintf("%d of the %d nodes that ask %s get no answer: %s", len(unanswered), asked, node, strings.Join(unanswered, ", "))
}

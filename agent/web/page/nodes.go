package page

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/agent/report"
	"github.com/grapevine-mesh/grapevine/collectors"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// checkGroups has the checks of each of fault.Areas. It is the order of the columns in the table of nodes.
var checkGroups = groupChecks()

func groupChecks() [][]string {
	var groups [][]string
	for _, area := range fault.Areas {
		groups = append(groups, collectors.NamesIn(area))
	}
	return groups
}

// checkColumn is a check that some node has.
type checkColumn struct {
	Check string
	First bool // of its group
}

// checkColumns returns the checks of all nodes in the order of checkGroups.
func checkColumns(nodes []diagnosis.Node) []checkColumn {
	checks := map[string]bool{}
	for i := range nodes {
		for check := range nodes[i].Checks {
			checks[check] = true
		}
	}
	var columns []checkColumn
	previousGroup := -1
	for _, check := range slices.SortedFunc(maps.Keys(checks), compareColumns) {
		group, _ := columnPosition(check)
		columns = append(columns, checkColumn{Check: check, First: group != previousGroup})
		previousGroup = group
	}
	return columns
}

func compareColumns(a, b string) int {
	groupA, indexA := columnPosition(a)
	groupB, indexB := columnPosition(b)
	return cmp.Or(cmp.Compare(groupA, groupB), cmp.Compare(indexA, indexB), cmp.Compare(a, b))
}

// columnPosition returns the position of a check in checkGroups. Checks of other versions
// are not there, and come last.
func columnPosition(check string) (group, index int) {
	for group, checks := range checkGroups {
		if index := slices.Index(checks, check); index >= 0 {
			return group, index
		}
	}
	last := len(checkGroups) - 1
	return last, len(checkGroups[last])
}

// checkStatus is the status of a check on a node; "" if it does not run there.
func checkStatus(n diagnosis.Node, check string) string {
	if status, runs := n.Checks[check]; runs {
		return status.String()
	}
	if !n.Up {
		return health.Unknown.String()
	}
	return ""
}

func nodesByZone(nodes []diagnosis.Node) map[string][]diagnosis.Node {
	zones := map[string][]diagnosis.Node{}
	for _, n := range nodes {
		zones[n.Zone] = append(zones[n.Zone], n)
	}
	return zones
}

// oldestData is the age of the oldest data of a node that is up.
func oldestData(nodes []diagnosis.Node) string {
	age := 0.0
	for i := range nodes {
		n := &nodes[i]
		if n.Up && n.AgeSeconds != nil {
			age = max(age, *n.AgeSeconds)
		}
	}
	return formatSeconds(age)
}

// describeNode summarizes a node in one line. The filter searches this text.
func describeNode(n diagnosis.Node) string { return n.Node + " · " + describeFacts(n) }

// describeFacts is describeNode without the name.
func describeFacts(n diagnosis.Node) string {
	var facts []string
	for _, fact := range []string{n.Zone, n.Version, report.StatusWord(n)} {
		if fact != "" {
			facts = append(facts, fact)
		}
	}
	var problems []string
	for check, status := range n.Checks {
		if status != health.OK {
			problems = append(problems, check)
		}
	}
	slices.Sort(problems)
	if n.Reason != "" {
		problems = append(problems, n.Reason)
	}
	description := strings.Join(facts, " · ")
	if len(problems) > 0 {
		description += ": " + strings.Join(problems, ", ")
	}
	return description
}

// otherNodes returns a few nodes that can be asked instead of the one that answers.
func otherNodes(p *pageData) []diagnosis.Node {
	const maxNodes = 7
	var others []diagnosis.Node
	for _, n := range p.AllNodes {
		if n.Node != p.Node && n.Web != "" && len(others) < maxNodes {
			others = append(others, n)
		}
	}
	return others
}

// countVersions is a text such as "1.2.3 on 5 nodes, 1.2.4 on 1 node".
func countVersions(nodes []diagnosis.Node) string {
	counts := map[string]int{}
	for i := range nodes {
		if version := nodes[i].Version; version != "" {
			counts[version]++
		}
	}
	var texts []string
	for version, n := range counts {
		texts = append(texts, version+" on "+text.Plural(n, "node"))
	}
	slices.Sort(texts)
	return strings.Join(texts, ", ")
}

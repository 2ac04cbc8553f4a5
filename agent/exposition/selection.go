package exposition

import (
	"hash/fnv"
	"slices"
	"strings"

	dto "github.com/prometheus/client_model/go"

	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

// Shard is a part of the cluster, so that several scrapes can share a very large
// one. A hash of its name assigns each node to one shard. The zero value is all nodes.
type Shard struct {
	Index int // from 0 to Of-1
	Of    int // number of shards
}

// Has reports whether a node is in the shard.
func (s Shard) Has(node string) bool {
	if s.Of == 0 {
		return true
	}
	h := fnv.New32a()
	_, _ = h.Write([]byte(node)) // a hash returns no errors
	return int(h.Sum32()%uint32(s.Of)) == s.Index
}

func (o *Options) wholeCluster() bool { return len(o.Nodes) == 0 && o.Shard.Of == 0 }

func (o *Options) selectNodes(nodes []clusterview.Node) []clusterview.Node {
	if o.wholeCluster() {
		return nodes
	}
	var selected []clusterview.Node
	for i := range nodes {
		name := nodes[i].Name
		named := len(o.Nodes) == 0 || slices.Contains(o.Nodes, name)
		if named && o.Shard.Has(name) {
			selected = append(selected, nodes[i])
		}
	}
	return selected
}

// selection is the metrics of some checks: the families grapevine_NAME_*, of
// grapevine_check_* the series with the label check="NAME", and for the check
// textfile the families of other programs. If it is empty, all are selected.
type selection struct {
	checks   []string
	prefixes []string // of the families that belong to the checks
}

func selectChecks(checks []string) selection {
	s := selection{checks: checks}
	for _, c := range checks {
		s.prefixes = append(s.prefixes, "grapevine_"+strings.ReplaceAll(c, "-", "_")+"_")
	}
	return s
}

// scope is how much of a family is selected.
type scope uint8

const (
	noSeries       scope = iota
	labelledSeries       // those for which hasSeries or hasMetric is true
	allSeries
)

func (s *selection) familyScope(name string) scope {
	switch {
	case len(s.checks) == 0, s.hasPrefixOf(name), slices.Contains(s.checks, "textfile") && health.IsForeignMetric(name):
		return allSeries
	case strings.HasPrefix(name, "grapevine_check_"):
		return labelledSeries
	default:
		return noSeries
	}
}

func (s *selection) hasPrefixOf(family string) bool {
	return slices.ContainsFunc(s.prefixes, func(prefix string) bool { return strings.HasPrefix(family, prefix) })
}

// hasSeries reports whether a series has the label of a selected check.
func (s *selection) hasSeries(series *health.Series) bool {
	return slices.ContainsFunc(series.Labels, func(l health.Label) bool {
		return l.Name == "check" && slices.Contains(s.checks, l.Value)
	})
}

// hasMetric is hasSeries for a series of the client library.
func (s *selection) hasMetric(m *dto.Metric) bool {
	return slices.ContainsFunc(m.Label, func(l *dto.LabelPair) bool {
		return l.GetName() == "check" && slices.Contains(s.checks, l.GetValue())
	})
}

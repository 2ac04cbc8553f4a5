package exposition

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/prometheus/common/expfmt"

	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

// liveGauge is what this node says about each node of the cluster at the time of
// the scrape. Its only label is the node's name.
type liveGauge struct {
	name string
	help string
	// value returns false if the gauge does not apply to the node.
	value func(v *clusterview.View, n *clusterview.Node) (value float64, ok bool)
}

var liveGauges = []liveGauge{
	{
		name: "grapevine_mesh_scrape_complete",
		help: "Whether the node that answers the scrape has the series of all nodes that are up, and not only the results of some.",
		value: func(v *clusterview.View, n *clusterview.Node) (float64, bool) {
			return health.BoolValue(v.Complete), n.Name == v.Self
		},
	},
	{
		name: "grapevine_node_snapshot_age_seconds",
		help: "Age of the newest data that has arrived from the node, as seen by the node that answers the scrape.",
		value: func(_ *clusterview.View, n *clusterview.Node) (float64, bool) {
			return n.Age.Seconds(), n.Age >= 0
		},
	},
	{
		name: "grapevine_node_up",
		help: "1 if the node's data arrives in time, as seen by the node that answers the scrape, else 0.",
		value: func(_ *clusterview.View, n *clusterview.Node) (float64, bool) {
			return health.BoolValue(n.Up), true
		},
	},
}

// isLive reports whether only the answering node may have a family of that name.
func isLive(name string) bool {
	return strings.HasPrefix(name, "grapevine_cause") || strings.HasPrefix(name, "grapevine_unexplained") || name == "grapevine_unknown_silenced" ||
		slices.ContainsFunc(liveGauges, func(g liveGauge) bool { return g.name == name })
}

// ViewFamilies describes the gauges that every scrape adds for each node.
func ViewFamilies() []health.Family {
	var families []health.Family
	for _, g := range liveGauges {
		families = append(families, health.Family{Name: g.name, Help: g.help, Type: health.Gauge})
	}
	return families
}

// appendLive renders the end of a response: the live gauges, the causes, and what the
// format ends with.
func appendLive(dst []byte, v clusterview.View, o Options) ([]byte, error) {
	for _, g := range liveGauges {
		dst = appendGauge(dst, g, &v, o.Format)
	}
	text := bytes.NewBuffer(dst)
	encoder := expfmt.NewEncoder(text, formats[o.Format])
	for _, family := range o.Causes {
		if err := encoder.Encode(family); err != nil {
			return nil, fmt.Errorf("rendering %s: %w", family.GetName(), err)
		}
	}
	if o.Format == OpenMetrics {
		text.WriteString("# EOF\n")
	}
	return text.Bytes(), nil
}

// appendGauge renders a gauge for all nodes to which it applies; nothing if there are none.
func appendGauge(dst []byte, g liveGauge, v *clusterview.View, f Format) []byte {
	header := f.header(g.name, g.help, health.Gauge, false)
	lineStart := g.name + "{" + NodeLabel + `="`
	for i := range v.Nodes {
		n := &v.Nodes[i]
		value, ok := g.value(v, n)
		if !ok {
			continue
		}
		dst = append(dst, header...)
		header = "" // only the first line has it
		dst = append(dst, lineStart...)
		dst = append(dst, escapeNode(n.Name)...)
		dst = append(dst, `"} `...)
		dst = appendValue(dst, value)
		dst = append(dst, '\n')
	}
	return dst
}

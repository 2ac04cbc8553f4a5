package page

import (
	"fmt"

	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

// probedNetwork is a network in which nodes probe each other. Its metrics have the name of the check that does it.
type probedNetwork struct {
	check  string
	metric string
}

var (
	nodeNetwork = probedNetwork{check: "host-network", metric: "grapevine_host_network"}
	podNetwork  = probedNetwork{check: "overlay", metric: "grapevine_overlay"}
)

// path is one direction between two nodes, as the one that probes it has found it.
type path struct {
	From      string        `json:"from"`
	To        string        `json:"to"`
	Loss      float64       `json:"loss"` // ratio of the packets
	Status    health.Status `json:"status"`
	RoundTrip float64       `json:"round_trip"` // seconds; 0: there was no answer
}

// paths returns all paths that are probed in a network. What a silent node reaches is not known.
func (n probedNetwork) paths(view *clusterview.View) (paths []path) {
	for i := range view.Nodes {
		node := &view.Nodes[i]
		if node.Up && node.Snapshot != nil {
			paths = append(paths, n.pathsFrom(node)...)
		}
	}
	return paths
}

func (n probedNetwork) pathsFrom(node *clusterview.Node) (paths []path) {
	roundTrips := map[string]float64{}
	for labels, seconds := range node.Snapshot.Gauge(n.metric + "_round_trip_seconds") {
		roundTrips[health.LabelValue(labels, "peer")] = seconds
	}
	statuses := map[string]health.Status{}
	for i := range node.Snapshot.Results {
		if r := &node.Snapshot.Results[i]; r.Check == n.check {
			statuses[r.Subject] = r.Status
		}
	}
	for labels, loss := range node.Snapshot.Gauge(n.metric + "_loss_ratio") {
		peer := health.LabelValue(labels, "peer")
		paths = append(paths, path{From: node.Name, To: peer, Loss: loss, Status: statuses[peer], RoundTrip: roundTrips[peer]})
	}
	return paths
}

// Mark is the status to show. Any loss is worth a look, even if it is below the limits.
func (p *path) Mark() health.Status {
	if p.Loss > 0 && p.Status == health.OK {
		return health.Warning
	}
	return p.Status
}

// String is the time to answer, or what gets lost.
func (p *path) String() string {
	switch {
	case p.Loss >= 1:
		return "no answer"
	case p.Loss > 0:
		return text.Percent(p.Loss) + " lost"
	}
	return shortSeconds(p.RoundTrip)
}

// shortSeconds is a time in the unit that needs the fewest digits.
func shortSeconds(seconds float64) string {
	switch {
	case seconds <= 0:
		return "0 ms"
	case seconds < 0.001:
		return fmt.Sprintf("%.2f ms", 1000*seconds)
	case seconds < 0.01:
		return fmt.Sprintf("%.1f ms", 1000*seconds)
	case seconds < 1:
		return fmt.Sprintf("%.0f ms", 1000*seconds)
	}
	return text.Seconds(seconds)
}

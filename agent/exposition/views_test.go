package exposition

import (
	"math"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

// noon is the time of all views.
var noon = time.UnixMilli(1_700_000_000_250)

// newView is the view of node a.
func newView(nodes ...clusterview.Node) clusterview.View {
	return clusterview.View{Self: "a", Time: noon, Complete: true, Nodes: nodes}
}

// reportingNode is a node that is up and reported two seconds ago.
func reportingNode(name string, schema *health.Schema, values ...float64) clusterview.Node {
	return clusterview.Node{
		Name: name, Up: true, Age: 2 * time.Second,
		Snapshot: &health.Snapshot{Node: name, Schema: schema, Values: values},
	}
}

func gaugeFamily(name, help string, series ...health.Series) health.Family {
	return health.Family{Name: name, Help: help, Type: health.Gauge, Series: series}
}

// newSeries takes names and values of labels in turn.
func newSeries(labels ...string) health.Series {
	var s health.Series
	for i := 0; i < len(labels); i += 2 {
		s.Labels = append(s.Labels, health.Label{Name: labels[i], Value: labels[i+1]})
	}
	return s
}

func withBounds(s health.Series, bounds ...float64) health.Series {
	s.Bounds = bounds
	return s
}

// smallView has a family of each type, with labels on both sides of "node", a
// stale node and one that has never reported.
func smallView() clusterview.View {
	schema := &health.Schema{Version: "1.2.0", Families: []health.Family{
		gaugeFamily("grapevine_check_status", "Verdict: 0 ok, 1 warning, 2 critical, 3 unknown.",
			newSeries("check", "disk", "subject", "/var/lib/etcd"),
			newSeries("check", "etcd", "subject", "https://10.0.0.1:2379")),
		{Name: "grapevine_disk_odd", Help: `C:\disk "D:"` + "\nsecond line", Type: health.Untyped,
			Series: []health.Series{newSeries("path", "a\"b\\c\nd")}},
		{Name: "grapevine_disk_write_duration_seconds", Help: "Time a write took.", Type: health.Summary,
			Series: []health.Series{withBounds(newSeries(), 0.5, 1)}},
		{Name: "grapevine_etcd_leader_changes", Help: "No suffix.", Type: health.Counter, Series: []health.Series{newSeries()}},
		{Name: "grapevine_etcd_read_duration_seconds", Help: "Time a read took.", Type: health.Histogram,
			Series: []health.Series{withBounds(newSeries("kind", "linearizable", "zeta", "z"), 0.1, 1, 1e6)}},
		{Name: "grapevine_etcd_reads_total", Help: "Reads.", Type: health.Counter,
			Series: []health.Series{newSeries("kind", "linearizable")}},
	}}
	values := func(x float64) []float64 {
		return []float64{2, 0, math.Inf(-1), 0.25, math.NaN(), 7.5, 12, x, 3, 4, 5, 1.5, 6, 1e15 + x}
	}
	return newView(
		reportingNode("a", schema, values(1)...),
		reportingNode("b-1", schema, values(0.125)...),
		clusterview.Node{Name: "c", Age: 150 * time.Second},
		clusterview.Node{Name: "d", Age: -1},
	)
}

// mixedView has nodes that disagree on the help of one family and the type of
// another.
func mixedView() clusterview.View {
	schema := func(help string, kind health.Type) *health.Schema {
		return &health.Schema{Families: []health.Family{
			gaugeFamily("grapevine_disk_free_bytes", help, newSeries()),
			{Name: "grapevine_disk_ops", Help: help, Type: kind, Series: []health.Series{newSeries()}},
		}}
	}
	return newView(
		reportingNode("a", schema("Old words.", health.Counter), 1, 2),
		reportingNode("b", schema("New words.", health.Gauge), 3, 4),
		reportingNode("c", schema("New words.", health.Gauge), 5, 6),
		reportingNode("d", schema("Wild words.", health.Untyped), 7, 8),
	)
}

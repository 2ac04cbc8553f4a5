package exposition

import (
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

// largeView has nodes that share one schema of families of ten series each.
func largeView(nodes, perNode int) clusterview.View {
	schema := &health.Schema{Version: "1.0.0"}
	for f := range perNode / 10 {
		family := gaugeFamily(fmt.Sprintf("grapevine_bench_%03d_seconds", f), "A gauge of the benchmark.")
		for s := range 10 {
			family.Series = append(family.Series, newSeries("check", "bench", "subject", fmt.Sprintf("10.0.0.%d:2379", s)))
		}
		schema.Families = append(schema.Families, family)
	}
	rng := rand.New(rand.NewPCG(1, 2))
	v := clusterview.View{Self: "node-0000", Time: noon, Complete: true}
	for n := range nodes {
		values := make([]float64, schema.ValueCount())
		for i := range values {
			values[i] = float64(rng.IntN(1e6))
			if i%3 == 0 {
				values[i] /= 1e4 // a value with decimals
			}
		}
		v.Nodes = append(v.Nodes, reportingNode(fmt.Sprintf("node-%04d", n), schema, values...))
	}
	return v
}

// changed returns v after a new report of every nth node.
func changed(v clusterview.View, nth int) clusterview.View {
	v.Nodes = slices.Clone(v.Nodes)
	for i := 0; i < len(v.Nodes); i += nth {
		if v.Nodes[i].Snapshot != nil {
			s := *v.Nodes[i].Snapshot
			s.Values = slices.Clone(s.Values)
			for j := range s.Values {
				s.Values[j]++
			}
			v.Nodes[i].Snapshot = &s
		}
	}
	return v
}

// BenchmarkWrite renders a thousand nodes: again, with nothing changed, and
// with everything changed.
func BenchmarkWrite(b *testing.B) {
	shared := largeView(1000, 100)
	own := largeView(1000, 100) // as if no two nodes had the same devices
	for i := range own.Nodes {
		s := *own.Nodes[i].Snapshot.Schema
		own.Nodes[i].Snapshot.Schema = &s
	}
	for _, tc := range []struct {
		name string
		view clusterview.View
		opts Options
	}{
		{"text", shared, Options{}},
		{"openmetrics", shared, Options{Format: OpenMetrics}},
		{"gzip", shared, Options{Encoding: Gzip}},
		{"zstd", shared, Options{Encoding: Zstd}},
		{"timestamps", shared, Options{Timestamps: true}},
		{"one-node", shared, Options{Nodes: []string{"node-0500"}}},
		{"one-check", shared, Options{Checks: []string{"bench-001"}, Encoding: Gzip}},
		{"schema-each", own, Options{}},
	} {
		next := changed(tc.view, 1)
		for _, scrapes := range []struct {
			name  string
			views []clusterview.View // in turn
		}{
			{"again", []clusterview.View{tc.view}},
			{"changed", []clusterview.View{tc.view, next}},
		} {
			b.Run(tc.name+"/"+scrapes.name, func(b *testing.B) {
				r := newRenderer()
				var size byteCounter
				if err := r.Write(&size, tc.view, tc.opts); err != nil {
					b.Fatal(err)
				}
				b.SetBytes(int64(size))
				b.ReportAllocs()
				for i := 1; b.Loop(); i++ {
					if err := r.Write(io.Discard, scrapes.views[i%len(scrapes.views)], tc.opts); err != nil {
						b.Fatal(err)
					}
				}
			})
		}
	}
	b.Run("first", func(b *testing.B) {
		for b.Loop() {
			if err := newRenderer().Write(io.Discard, own, Options{}); err != nil {
				b.Fatal(err)
			}
		}
	})
}

type byteCounter int

func (c *byteCounter) Write(p []byte) (int, error) {
	*c += byteCounter(len(p))
	return len(p), nil
}

package exposition

import (
	"bytes"
	"errors"
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"

	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

var update = flag.Bool("update", false, "write the golden files")

func newRenderer() *Renderer { return New(prometheus.NewRegistry()) }

func render(t testing.TB, r *Renderer, v clusterview.View, o Options) string {
	t.Helper()
	var b bytes.Buffer
	if err := r.Write(&b, v, o); err != nil {
		t.Fatalf("writing: %v", err)
	}
	return b.String()
}

func TestGolden(t *testing.T) {
	for _, tc := range []struct {
		name string
		view clusterview.View
		opts Options
	}{
		{"cluster.txt", smallView(), Options{}},
		{"cluster.om", smallView(), Options{Format: OpenMetrics}},
		{"timestamps.txt", smallView(), Options{Timestamps: true, Nodes: []string{"a", "d"}}},
		{"timestamps.om", smallView(), Options{Timestamps: true, Nodes: []string{"a", "d"}, Format: OpenMetrics}},
		{"collect-disk.txt", smallView(), Options{Checks: []string{"disk"}}},
		{"nobody.om", smallView(), Options{Nodes: []string{"x"}, Format: OpenMetrics}},
		{"mixed.txt", mixedView(), Options{}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			got := render(t, newRenderer(), tc.view, tc.opts)
			path := filepath.Join("testdata", tc.name)
			if *update {
				if err := os.WriteFile(path, []byte(got), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			want, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(string(want), got); diff != "" {
				t.Errorf("rendering differs (-want +got):\n%s", diff)
			}
		})
	}
}

// A malformed family costs a node that family, and the other nodes nothing.
func TestMalformedFamily(t *testing.T) {
	good := gaugeFamily("grapevine_good", "", newSeries("a", "1"))
	for name, bad := range map[string]health.Family{
		"family name":     gaugeFamily("bad\nx 1", "", newSeries()),
		"help":            gaugeFamily("bad", "\xff", newSeries()),
		"label name":      gaugeFamily("bad", "", newSeries("a b", "1")),
		"name as label":   gaugeFamily("bad", "", newSeries("__name__", "x")),
		"node as label":   gaugeFamily("bad", "", newSeries("node", "x")),
		"label twice":     gaugeFamily("bad", "", newSeries("a", "1", "a", "2")),
		"label value":     gaugeFamily("bad", "", newSeries("a", "x\xff")),
		"le":              {Name: "bad", Type: health.Histogram, Series: []health.Series{newSeries("le", "1")}},
		"unknown type":    {Name: "bad", Type: health.Histogram + 1, Series: []health.Series{newSeries()}},
		"our own gauge":   gaugeFamily("grapevine_node_up", "Bad.", newSeries("bad", "1")),
		"a cause":         gaugeFamily("grapevine_cause", "Bad.", newSeries("bad", "1")),
		"too long":        {Name: "bad", Type: health.Histogram, Series: []health.Series{withBounds(newSeries("a", strings.Repeat("x", 1000)), make([]float64, 2000)...)}},
		"values too few":  gaugeFamily("bad", "", newSeries("a", "1"), newSeries("a", "2"), newSeries("a", "3")),
		"values too many": gaugeFamily("bad", ""),
	} {
		t.Run(name, func(t *testing.T) {
			r := newRenderer()
			values := make([]float64, bad.Width()+1)
			if name == "values too few" {
				values = values[1:]
			}
			text := render(t, r, newView(
				reportingNode("m", &health.Schema{Families: []health.Family{good}}, 6),
				reportingNode("n", &health.Schema{Families: []health.Family{bad, good}}, values...),
			), Options{})
			parse(t, text)
			if !strings.Contains(text, "grapevine_good{a=\"1\",node=\"m\"} 6\n") {
				t.Errorf("the other node's series are missing:\n%s", text)
			}
			if len(bad.Series) > 0 && (strings.Contains(text, "bad") || testutil.ToFloat64(r.dropped.WithLabelValues("malformed")) == 0) {
				t.Errorf("the malformed family is shown, or not counted:\n%s", text)
			}
		})
	}
}

// A histogram x has samples x_count. If other nodes have a family of that name, the
// majority decides.
func TestOverlappingNames(t *testing.T) {
	histogram := &health.Schema{Families: []health.Family{{Name: "x", Type: health.Histogram, Series: []health.Series{newSeries()}}}}
	gauges := &health.Schema{Families: []health.Family{gaugeFamily("x_count", "", newSeries())}}
	text := render(t, newRenderer(), newView(reportingNode("a", histogram, 1, 1), reportingNode("b", gauges, 2), reportingNode("c", gauges, 3)), Options{})
	if !strings.Contains(text, `x_count{node="b"} 2`) || strings.Contains(text, "# TYPE x histogram") {
		t.Error(text)
	}
}

func TestDroppedFamiliesAreCounted(t *testing.T) {
	r := newRenderer()
	for _, step := range []struct {
		view clusterview.View
		opts Options
		want float64
	}{{mixedView(), Options{}, 2}, {smallView(), Options{Nodes: []string{"a"}}, 2}, {smallView(), Options{}, 0}} {
		render(t, r, step.view, step.opts)
		if got := testutil.ToFloat64(r.dropped.WithLabelValues("type_conflict")); got != step.want {
			t.Errorf("%v conflicts, want %v", got, step.want)
		}
	}
}

// brokenPipe fails after some writes.
type brokenPipe struct{ writesLeft int }

var errBroken = errors.New("broken pipe")

func (b *brokenPipe) Write(p []byte) (int, error) {
	if b.writesLeft == 0 {
		return 0, errBroken
	}
	b.writesLeft--
	return len(p), nil
}

func TestWriteError(t *testing.T) {
	v := largeView(50, 200)
	for _, e := range []Encoding{Identity, Gzip, Zstd} {
		for writes := range 2 {
			if err := newRenderer().Write(&brokenPipe{writes}, v, Options{Encoding: e}); !errors.Is(err, errBroken) {
				t.Errorf("%v, after %d writes: %v", e, writes, err)
			}
		}
	}
}

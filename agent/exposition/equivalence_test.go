package exposition

import (
	"bytes"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

func parse(t testing.TB, text string) map[string]*dto.MetricFamily {
	t.Helper()
	parser := expfmt.NewTextParser(model.LegacyValidation)
	families, err := parser.TextToMetricFamilies(strings.NewReader(text))
	if err != nil {
		t.Fatalf("parsing: %v\n%s", err, text)
	}
	return families
}

// encode returns families as the client library renders them.
func encode(t *testing.T, families []*dto.MetricFamily, format Format) string {
	t.Helper()
	var b bytes.Buffer
	enc := expfmt.NewEncoder(&b, formats[format])
	for _, mf := range families {
		if err := enc.Encode(mf); err != nil {
			t.Fatal(err)
		}
	}
	if err := enc.(expfmt.Closer).Close(); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

// normalized returns the lines of a response without the live gauges, and each
// value as bits, so that 1.0 equals 1, and NaN itself.
func normalized(t *testing.T, text string) []string {
	t.Helper()
	var lines []string
	for _, line := range strings.Split(text, "\n") {
		if slices.ContainsFunc(liveGauges, func(g liveGauge) bool { return strings.Contains(line, g.name) }) {
			continue
		}
		if space := strings.LastIndexByte(line, ' '); space > 0 && line[0] != '#' {
			f, err := strconv.ParseFloat(line[space+1:], 64)
			if err != nil {
				t.Fatalf("%q: %v", line, err)
			}
			if f == 0 {
				f = math.Abs(f) // the client library loses the sign of zero
			}
			line = fmt.Sprintf("%s %x", line[:space], math.Float64bits(f))
		}
		lines = append(lines, line)
	}
	return lines
}

func TestSameAsClientLibrary(t *testing.T) {
	t.Parallel()
	for seed := range uint64(100) {
		v := randomView(rand.New(rand.NewPCG(seed, 2)))
		r := newRenderer()
		want := gatherWithClient(v)
		for _, f := range []Format{Text, OpenMetrics} {
			got := render(t, r, v, Options{Format: f})
			if diff := cmp.Diff(normalized(t, encode(t, want, f)), normalized(t, got)); diff != "" {
				t.Fatalf("seed %d, %v (-client library +ours):\n%s", seed, f.ContentType(), diff)
			}
		}
		wantFamilies := len(want) + 2 // node_up and snapshot_age; the other live gauges are about the answering node
		if got := len(parse(t, render(t, r, v, Options{}))); got != wantFamilies {
			t.Fatalf("seed %d: %d families, want %d", seed, got, wantFamilies)
		}
	}
}

// randomView has nodes with random series and values.
func randomView(rng *rand.Rand) clusterview.View {
	var schemas []*health.Schema
	for range 1 + rng.IntN(3) {
		schemas = append(schemas, randomSchema(rng))
	}
	nodes := 4
	if rng.IntN(40) == 0 {
		nodes = 300 // so that some families are divided
	}
	v := newView()
	v.Self = ""
	for i := range nodes {
		schema := schemas[rng.IntN(len(schemas))]
		v.Nodes = append(v.Nodes, reportingNode(fmt.Sprintf("n%03d", i), schema, randomValues(rng, schema)...))
		if rng.IntN(6) == 0 {
			v.Nodes = append(v.Nodes, clusterview.Node{Name: fmt.Sprintf("n%03d-silent", i)})
		}
	}
	return v
}

// randomSchema has up to seven families, which have the same types in all schemas.
func randomSchema(rng *rand.Rand) *health.Schema {
	texts := []string{"", "x", "10.0.0.1:2379", `back\slash`, `qu"ote`, "new\nline", `\n`, "späť 葡萄", " "}
	text := func() string { return texts[rng.IntN(len(texts))] }
	schema := &health.Schema{}
	for i, name := range []string{"f0", "f1_total", "f2", "f3", "f4", "f5", "f6"} {
		if rng.IntN(4) == 0 {
			continue
		}
		family := health.Family{Name: "grapevine_" + name, Type: health.Type(i % 5), Help: texts[i]}
		for j := range 1 + rng.IntN(3) {
			s := newSeries("a", text(), "i", strconv.Itoa(j), "p", text())
			switch family.Type {
			case health.Histogram:
				s.Bounds = []float64{-1, 0, 0.5, 1, 2.5, 1e6}[:rng.IntN(7)]
			case health.Summary:
				s.Bounds = []float64{0, 0.5, 0.99, 1}[:rng.IntN(5)]
			}
			family.Series = append(family.Series, s)
		}
		schema.Families = append(schema.Families, family)
	}
	return schema
}

// randomValues returns the values of a node with that schema.
func randomValues(rng *rand.Rand, schema *health.Schema) []float64 {
	special := []float64{0, math.Copysign(0, -1), 1, -1, 0.1, 1e-9, 123456789, 1e15, -1e15, 1e20, 1e-300, math.MaxFloat64,
		math.NaN(), math.Inf(1), math.Inf(-1)}
	values := make([]float64, 0, schema.ValueCount())
	for _, f := range schema.Families {
		for _, s := range f.Series {
			for i := range s.Width(f.Type) {
				isCount := f.Type >= health.Summary && i != len(s.Bounds) // or a quantile; the other one is the sum
				if isCount {
					values = append(values, float64(rng.Uint64N(1<<rng.IntN(53))))
				} else {
					values = append(values, special[rng.IntN(len(special))])
				}
			}
		}
	}
	return values
}

// gatherWithClient returns what the client library would have gathered.
func gatherWithClient(v clusterview.View) []*dto.MetricFamily {
	var families []*dto.MetricFamily
	byName := map[string]*dto.MetricFamily{}
	for _, n := range v.Nodes {
		if n.Snapshot == nil {
			continue
		}
		values := n.Snapshot.Values
		for _, f := range n.Snapshot.Schema.Families {
			mf := byName[f.Name]
			if mf == nil {
				kind := []dto.MetricType{
					dto.MetricType_UNTYPED, dto.MetricType_COUNTER, dto.MetricType_GAUGE, dto.MetricType_SUMMARY, dto.MetricType_HISTOGRAM,
				}[f.Type]
				mf = &dto.MetricFamily{Name: &f.Name, Type: &kind}
				if f.Help != "" {
					mf.Help = &f.Help
				}
				byName[f.Name] = mf
				families = append(families, mf)
			}
			for _, s := range f.Series {
				width := s.Width(f.Type)
				m := clientMetric(f.Type, s, values[:width])
				m.Label = withNodeLabel(m.Label, n.Name)
				mf.Metric = append(mf.Metric, m)
				values = values[width:]
			}
		}
	}
	slices.SortFunc(families, func(a, b *dto.MetricFamily) int { return strings.Compare(a.GetName(), b.GetName()) })
	return families
}

func clientMetric(t health.Type, s health.Series, values []float64) *dto.Metric {
	m := &dto.Metric{}
	for _, l := range s.Labels {
		m.Label = append(m.Label, &dto.LabelPair{Name: &l.Name, Value: &l.Value})
	}
	sum := &values[0]
	var count uint64
	if t >= health.Summary {
		sum = &values[len(s.Bounds)]
		count = uint64(values[len(s.Bounds)+1])
	}
	switch t {
	case health.Counter:
		m.Counter = &dto.Counter{Value: sum}
	case health.Gauge:
		m.Gauge = &dto.Gauge{Value: sum}
	case health.Untyped:
		m.Untyped = &dto.Untyped{Value: sum}
	case health.Summary:
		m.Summary = &dto.Summary{SampleSum: sum, SampleCount: &count}
		for i := range s.Bounds {
			m.Summary.Quantile = append(m.Summary.Quantile, &dto.Quantile{Quantile: &s.Bounds[i], Value: &values[i]})
		}
	case health.Histogram:
		m.Histogram = &dto.Histogram{SampleSum: sum, SampleCount: &count}
		for i := range s.Bounds {
			below := uint64(values[i])
			m.Histogram.Bucket = append(m.Histogram.Bucket, &dto.Bucket{UpperBound: &s.Bounds[i], CumulativeCount: &below})
		}
	}
	return m
}

// Whatever nodes report, clients can read the response.
func TestGarbageParses(t *testing.T) {
	t.Parallel()
	for seed := range uint64(200) {
		o := Options{Encoding: Encoding(seed % 3)}
		parse(t, decompress(t, o.Encoding, render(t, newRenderer(), garbageView(rand.New(rand.NewPCG(seed, 5))), o)))
	}
}

// garbageView has nodes that report what no node should.
func garbageView(rng *rand.Rand) clusterview.View {
	pieces := []string{"", "x", "_sum", "_count", "_bucket", "_total", "le", "quantile", "node", "__name__", "\xff", "\n", `"`, `\`,
		"{", "}", " ", "#", "é", "0", ":", "grapevine_node_up", "# TYPE x gauge\n"}
	text := func() string {
		return pieces[rng.IntN(len(pieces))] + pieces[rng.IntN(len(pieces))] + pieces[rng.IntN(len(pieces))]
	}
	values := []float64{0, 1, 2, 2.5, 1 << 63, 1e300, math.NaN(), math.Inf(1)}
	v := newView()
	for i := range 3 {
		schema := &health.Schema{}
		for range 4 {
			family := health.Family{Name: text(), Help: text(), Type: health.Type(rng.IntN(7))}
			if rng.IntN(2) == 0 {
				family.Name = "x" + pieces[rng.IntN(6)]
			}
			for range rng.IntN(3) {
				s := newSeries(text(), text(), text(), text())
				if rng.IntN(2) == 0 {
					s = newSeries("a", text())
				}
				s.Bounds = [][]float64{nil, {1}, {1, 2}, {2, 1}, {math.NaN()}, {math.Inf(1)}}[rng.IntN(6)]
				family.Series = append(family.Series, s)
			}
			schema.Families = append(schema.Families, family)
		}
		report := make([]float64, schema.ValueCount())
		for i := range report {
			report[i] = values[rng.IntN(len(values))]
		}
		v.Nodes = append(v.Nodes, reportingNode(fmt.Sprint("n", i, text()), schema, report...))
	}
	return v
}

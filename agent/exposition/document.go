package exposition

import (
	"iter"
	"slices"

	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

// document is what the nodes of a view report, ready to be rendered.
type document struct {
	*layout
	reports   []report
	selection selection
}

// report is what one node reports. It is empty if the node has not reported.
type report struct {
	node      string // escaped
	timestamp string // with a space before it; empty if there is none
	values    []float64
}

// newDocument finds the templates for what the nodes report.
func (r *Renderer) newDocument(v clusterview.View, o Options) *document {
	c := r.currentCache()
	c.mu.Lock()
	defer c.mu.Unlock()
	templates := c.templates

	d := &document{reports: make([]report, len(v.Nodes)), selection: selectChecks(o.Checks)}
	schemas := make([]*schemaTemplates, len(v.Nodes))
	malformed := 0
	for i := range v.Nodes {
		snapshot := v.Nodes[i].Snapshot
		if snapshot == nil || snapshot.Schema == nil {
			continue
		}
		schema := templates.forSchema(snapshot.Schema, o.Format)
		malformed += schema.malformed
		if len(snapshot.Values) != schema.width {
			malformed += len(snapshot.Schema.Families)
			continue
		}
		schemas[i] = schema
		timestamp := ""
		if o.Timestamps {
			timestamp = o.Format.timestamp(v.Time.Add(-v.Nodes[i].Age))
		}
		d.reports[i] = report{
			node:      escapeNode(v.Nodes[i].Name),
			timestamp: timestamp,
			values:    snapshot.Values,
		}
	}
	d.layout = templates.layouts[o.Format]
	if d.layout == nil || !slices.Equal(d.schemas, schemas) {
		d.layout = templates.newLayout(schemas, o.Format)
	}
	if o.wholeCluster() {
		templates.layouts[o.Format] = d.layout
		r.dropped.WithLabelValues("type_conflict").Set(float64(d.conflicts))
		r.dropped.WithLabelValues("malformed").Set(float64(malformed))
	}
	return d
}

// selected yields the families of which the scrape selects anything, each with the selection of its
// series: nil for all.
func (d *document) selected(families []family) iter.Seq2[*family, *selection] {
	return func(yield func(*family, *selection) bool) {
		for i := range families {
			only := &d.selection
			switch d.selection.familyScope(families[i].name) {
			case noSeries:
				continue
			case allSeries:
				only = nil
			}
			if !yield(&families[i], only) {
				return
			}
		}
	}
}

// appendSection renders a section. Several goroutines may call it at once.
func (d *document) appendSection(dst []byte, s section) []byte {
	for f, only := range d.selected(s) {
		dst = append(dst, f.header...)
		for _, b := range f.blocks {
			r := &d.reports[b.report]
			dst = b.appendSamples(dst, r, r.values[b.firstValue:], only)
		}
	}
	return dst
}

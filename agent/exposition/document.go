package exposition

import (
	"github.com/grapevine-mesh/grapevine/internal/clusterview"
)

// document is what the nodes of a view report, ready to be rendered.
type document struct {
	reports   []report
	sections  []section
	selection selection
}

// report is what one node reports. It is empty if the node has not reported.
type report struct {
	node      string // escaped
	timestamp string // with a space before it; empty if there is none
	templates []placedTemplate
	values    []float64
}

// section is what is rendered and compressed at once: some small families of all
// nodes, or a large one of some nodes.
type section struct {
	families []family
	from, to int // indexes of document.reports
}

// sectionSize is the approximate size of a section in bytes. Smaller ones take longer, because deflate
// builds its codes anew for each. Larger ones need more memory, and hardly compress better.
const sectionSize = 256 << 10

// textSectionSize is the same for text that is not compressed. It is small, because clients that read slowly
// keep a section in memory.
const textSectionSize = smallBuffer / 2

// newDocument finds the templates for what the nodes report, and divides the text
// into sections.
func (r *Renderer) newDocument(v clusterview.View, o Options) *document {
	c := r.currentCache()
	c.mu.Lock()
	defer c.mu.Unlock()
	templates := c.templates[o.Format]

	d := &document{reports: make([]report, len(v.Nodes)), selection: selectChecks(o.Checks)}
	schemas := make([]*schemaTemplates, 0, len(v.Nodes))
	malformed := 0
	for i := range v.Nodes {
		snapshot := v.Nodes[i].Snapshot
		if snapshot == nil || snapshot.Schema == nil {
			continue
		}
		schema := templates.forSchema(snapshot.Schema)
		malformed += schema.malformed
		if len(snapshot.Values) != schema.width {
			malformed += len(snapshot.Schema.Families)
			continue
		}
		schemas = append(schemas, schema)
		timestamp := ""
		if o.Timestamps {
			timestamp = o.Format.timestamp(v.Time.Add(-v.Nodes[i].Age))
		}
		d.reports[i] = report{
			node:      escapeNode(v.Nodes[i].Name),
			timestamp: timestamp,
			templates: schema.templates,
			values:    snapshot.Values,
		}
	}
	families, conflicts := templates.mergeFamilies(schemas)
	size := sectionSize
	if o.Encoding == Identity {
		size = textSectionSize
	}
	d.sections = splitSections(families, len(d.reports), size)
	if o.wholeCluster() {
		r.dropped.WithLabelValues("type_conflict").Set(float64(conflicts))
		r.dropped.WithLabelValues("malformed").Set(float64(malformed))
	}
	return d
}

// splitSections divides families into sections of about maxSize bytes. nodes is the number of reports.
func splitSections(families []family, nodes, maxSize int) []section {
	var sections []section
	small := section{to: nodes} // collects families until it is full
	size := 0                   // of small
	for _, f := range families {
		if len(small.families) > 0 && size+f.size > maxSize {
			sections = append(sections, small)
			small.families = nil
			size = 0
		}
		if f.size <= maxSize {
			small.families = append(small.families, f)
			size += f.size
			continue
		}
		nodesPerSection := max(1, nodes*maxSize/f.size)
		large := []family{f}
		for from := 0; from < nodes; from += nodesPerSection {
			to := min(from+nodesPerSection, nodes)
			sections = append(sections, section{families: large, from: from, to: to})
		}
	}
	if len(small.families) > 0 {
		sections = append(sections, small)
	}
	return sections
}

// appendSection renders a section. Several goroutines may call it at once.
func (d *document) appendSection(dst []byte, s section) []byte {
	for _, f := range s.families {
		only := &d.selection
		switch d.selection.familyScope(f.name) {
		case noSeries:
			continue
		case allSeries:
			only = nil
		}
		if s.from == 0 { // otherwise the family has begun in an earlier section
			dst = append(dst, f.header...)
		}
		for i := s.from; i < s.to; i++ {
			r := &d.reports[i]
			if f.number >= len(r.templates) {
				continue
			}
			t := r.templates[f.number]
			if t.template != nil && t.kind == f.kind {
				dst = t.appendSamples(dst, r, r.values[t.firstValue:], only)
			}
		}
	}
	return dst
}

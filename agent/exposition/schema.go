package exposition

import (
	"unsafe"

	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

// templateCache holds the templates of all families. Each name of a family has a number, which is faster to
// look up.
type templateCache struct {
	schemas  map[schemaKey]*schemaTemplates
	families map[familyKey]*template // nil for those that are malformed
	numbers  map[string]int          // by name of the family
	layouts  [len(formats)]*layout   // of the last scrape of the whole cluster
	memory   int                     // of schemas and families, approximately, in bytes
}

type schemaKey struct {
	schema *health.Schema
	format Format
}

// familyKey identifies a family. Schemas that have the same series share them in
// memory, so a pointer to the first one is enough.
type familyKey struct {
	name        string
	kind        health.Type
	format      Format
	firstSeries *health.Series
	seriesCount int
}

// schemaTemplates has the templates for the reports with one schema.
type schemaTemplates struct {
	blocks    []block // without the index of a report
	width     int     // number of values
	malformed int     // number of families that are left out
	memory    int     // what it has added to templateCache.memory
}

func newTemplateCache() *templateCache {
	return &templateCache{
		schemas:  map[schemaKey]*schemaTemplates{},
		families: map[familyKey]*template{},
		numbers:  map[string]int{},
	}
}

// forSchema returns the templates for reports with the schema s.
func (c *templateCache) forSchema(s *health.Schema, format Format) *schemaTemplates {
	key := schemaKey{schema: s, format: format}
	if known, ok := c.schemas[key]; ok {
		return known
	}
	memoryBefore := c.memory
	schema := &schemaTemplates{blocks: make([]block, 0, len(s.Families))}
	for i := range s.Families {
		f := &s.Families[i]
		switch t := c.forFamily(f, format); {
		case f.Name == health.InstallationGauge: // only for other agents
		case t != nil:
			schema.blocks = append(schema.blocks, block{template: t, firstValue: uint32(schema.width)})
		case len(f.Series) > 0:
			schema.malformed++
		}
		schema.width += f.Width()
		c.memory += int(unsafe.Sizeof(block{}) + unsafe.Sizeof(*f))
	}
	schema.memory = c.memory - memoryBefore
	c.schemas[key] = schema
	return schema
}

// unusedMemory returns how many bytes were added for schemas that none of the nodes has.
func (c *templateCache) unusedMemory(nodes []clusterview.Node) (size int) {
	used := make(map[*health.Schema]bool, len(nodes))
	for i := range nodes {
		if snapshot := nodes[i].Snapshot; snapshot != nil {
			used[snapshot.Schema] = true
		}
	}
	for key, templates := range c.schemas {
		if !used[key.schema] {
			size += templates.memory
		}
	}
	return size
}

// forFamily returns nil if the family is malformed or has no series.
func (c *templateCache) forFamily(f *health.Family, format Format) *template {
	if len(f.Series) == 0 {
		return nil
	}
	if f.Type < health.Summary {
		format = Text // the formats differ only in how they write bounds
	}
	key := familyKey{name: f.Name, kind: f.Type, format: format, firstSeries: &f.Series[0], seriesCount: len(f.Series)}
	t, ok := c.families[key]
	if !ok {
		if validFamily(f) {
			t = newTemplate(f, format)
			t.number = c.numberOf(f.Name)
			c.memory += t.size
		}
		c.families[key] = t
	}
	return t
}

// numberOf returns the number of the families with that name, a new one for a new name.
func (c *templateCache) numberOf(name string) int {
	number, ok := c.numbers[name]
	if !ok {
		number = len(c.numbers)
		c.numbers[name] = number
	}
	return number
}

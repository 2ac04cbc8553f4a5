package exposition

import (
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// templateCache holds the templates of all families in one format. Each name of a
// family has a number, so that the families of a node are in a slice.
type templateCache struct {
	format   Format
	schemas  map[*health.Schema]*schemaTemplates
	families map[familyKey]*template // nil for those that are malformed
	numbers  map[string]int          // by name of the family
}

// familyKey identifies a family. Schemas that have the same series share them in
// memory, so a pointer to the first one is enough.
type familyKey struct {
	name        string
	kind        health.Type
	firstSeries *health.Series
	seriesCount int
}

// schemaTemplates has the templates for the reports with one schema.
type schemaTemplates struct {
	templates []placedTemplate // by number of the family
	width     int              // number of values
	malformed int              // number of families that are left out
}

// placedTemplate is a template, and where its values are in a report.
type placedTemplate struct {
	*template  // nil if the schema does not have the family
	firstValue int
}

func newTemplateCache(f Format) *templateCache {
	return &templateCache{
		format:   f,
		schemas:  map[*health.Schema]*schemaTemplates{},
		families: map[familyKey]*template{},
		numbers:  map[string]int{},
	}
}

// forSchema returns the templates for reports with the schema s.
func (c *templateCache) forSchema(s *health.Schema) *schemaTemplates {
	if known, ok := c.schemas[s]; ok {
		return known
	}
	schema := &schemaTemplates{}
	for i := range s.Families {
		f := &s.Families[i]
		switch t := c.forFamily(f); {
		case f.Name == health.InstallationGauge: // only for other agents
		case t != nil:
			schema.place(c.numberOf(f.Name), t)
		case len(f.Series) > 0:
			schema.malformed++
		}
		schema.width += f.Width()
	}
	c.schemas[s] = schema
	return schema
}

// place adds the template of a family whose values come next.
func (s *schemaTemplates) place(number int, t *template) {
	if missing := number + 1 - len(s.templates); missing > 0 {
		s.templates = append(s.templates, make([]placedTemplate, missing)...)
	}
	s.templates[number] = placedTemplate{template: t, firstValue: s.width}
}

// forFamily returns nil if the family is malformed or has no series.
func (c *templateCache) forFamily(f *health.Family) *template {
	if len(f.Series) == 0 {
		return nil
	}
	key := familyKey{name: f.Name, kind: f.Type, firstSeries: &f.Series[0], seriesCount: len(f.Series)}
	t, ok := c.families[key]
	if !ok {
		if validFamily(f) {
			t = newTemplate(f, c.format)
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

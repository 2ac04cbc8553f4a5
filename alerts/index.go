package alerts

import (
	"slices"
	"strings"

	"github.com/grapevine-mesh/grapevine/collectors"
	"github.com/grapevine-mesh/grapevine/internal/distro"
	"github.com/grapevine-mesh/grapevine/internal/fault"
)

// Section is a group of runbooks.
type Section struct {
	Title    string
	Runbooks []Entry
}

// Entry is a runbook in the index.
type Entry struct{ Name, Title string }

// Index lists all runbooks: those of faults by area, then those of installations, then the rest.
func Index() []Section {
	var index []Section
	rest := Names()
	add := func(title string, names []string) {
		section := Section{Title: title}
		for _, name := range names {
			if text, err := Runbook(name); err == nil {
				section.Runbooks = append(section.Runbooks, Entry{Name: name, Title: titleOf(text)})
			}
		}
		index = append(index, section)
		rest = slices.DeleteFunc(slices.Clone(rest), func(name string) bool { return slices.Contains(names, name) })
	}

	faults := map[fault.Area][]string{}
	for _, kind := range append(fault.Inferred(), collectors.Faults()...) {
		faults[kind.Area] = append(faults[kind.Area], string(kind.Name))
	}
	for _, area := range fault.Areas {
		add(area.String(), faults[area])
	}
	var installations []string
	for _, d := range distro.All {
		installations = append(installations, d.Name)
	}
	add("Distributions", installations)
	add("Alerts", rest)
	return index
}

// titleOf returns the heading of a runbook, which has the form "# name: title".
func titleOf(runbook string) string {
	heading, _, _ := strings.Cut(runbook, "\n")
	_, title, _ := strings.Cut(heading, ": ")
	return title
}

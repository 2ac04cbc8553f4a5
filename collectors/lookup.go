// Package collectors is the list of all checks. Data flows from them to agent/schedule,
// which runs them, and on to the mesh.
package collectors

import (
	"cmp"
	"slices"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/fault"
)

// Checks has all checks, sorted by name.
var Checks = slices.SortedFunc(slices.Values(list), func(a, b check.Check) int { return cmp.Compare(a.Name, b.Name) })

// NamesIn returns the names of the checks in an area.
func NamesIn(area fault.Area) []string {
	var names []string
	for _, c := range list {
		if c.Area() == area {
			names = append(names, c.Name)
		}
	}
	return names
}

// Faults returns the faults of all checks. A check may also report the fault of another one.
func Faults() []*fault.Kind {
	var faults []*fault.Kind
	for _, c := range list {
		faults = append(faults, c.Kinds()...)
	}
	return faults
}

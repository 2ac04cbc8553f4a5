//go:build linux

package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/grapevine-mesh/grapevine/agent/advice"
	"github.com/grapevine-mesh/grapevine/agent/screen"
	"github.com/grapevine-mesh/grapevine/collectors"
	"github.com/grapevine-mesh/grapevine/collectors/check"
)

// explainChecks returns what the checks of these names measure, why that matters and what to
// do; without names it describes all checks. It runs none.
func explainChecks(to screen.Screen, names []string, settings map[string]check.Settings) string {
	var text strings.Builder
	for _, c := range collectors.Checks {
		if len(names) > 0 && !slices.Contains(names, c.Name) {
			continue
		}
		timing := settings[c.Name].Schedule()
		var about screen.Table
		about.Add("  measures", sentence(c.Measures))
		about.Add("  matters", c.Why)
		for _, paragraph := range advice.Overview(c.Kinds()) {
			about.Add("  to do", paragraph)
		}
		about.Add("  subject", c.Subject)
		about.Add("  runs", fmt.Sprintf("every %v; shows a worse status after %d in a row, a better one after %d",
			timing.Interval, timing.FailureThreshold, timing.SuccessThreshold))
		var metrics screen.Table
		if c.Metrics != nil {
			for _, m := range c.Metrics.List {
				metrics.Add("    "+m.Name, m.Help)
			}
		}
		fmt.Fprintf(&text, "%s\n%s  metrics\n%s\n", to.Bold(c.Name), about.Layout(to), metrics.Layout(to))
	}
	return text.String()
}

// sentence adds a capital letter and a full stop.
func sentence(s string) string { return strings.ToUpper(s[:1]) + s[1:] + "." }

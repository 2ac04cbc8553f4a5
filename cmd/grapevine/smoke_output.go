package main

import (
	"cmp"
	"fmt"
	"io"
	"strings"

	"github.com/grapevine-mesh/grapevine/agent/screen"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/smoke"
)

// smokeOutput prints the report of a smoke test.
type smokeOutput struct {
	w           io.Writer
	screen      screen.Screen
	format      string // text, json or junit
	printsSteps bool   // on a terminal: each step when it is done, before the report
}

// onStep returns what prints a step when it is done; nil if the report has the steps.
func (o smokeOutput) onStep() func(smoke.Step) {
	if !o.printsSteps {
		return nil
	}
	return func(s smoke.Step) { _, _ = fmt.Fprintln(o.w, o.stepLine(s)) }
}

func (o smokeOutput) print(r smoke.Report) error {
	switch o.format {
	case "json":
		return printJSON(o.w, r)
	case "junit":
		return printJUnit(o.w, r)
	}
	text := o.text(r)
	if text == "" {
		return nil
	}
	for line := range strings.SplitSeq(text, "\n") {
		if _, err := fmt.Fprintln(o.w, o.screen.Wrap(line, "  ")); err != nil {
			return err
		}
	}
	return nil
}

// text begins with the summary, as that of monitoring plugins does. If the steps have been
// printed, it ends with the summary, but only if all is OK: else a step has said the same.
func (o smokeOutput) text(r smoke.Report) string {
	summary := upperCase(r.Status) + " - " + r.Reason
	var steps, notReached []string
	for _, s := range r.Steps {
		if s.Reached() {
			steps = append(steps, o.stepLine(s))
		} else {
			notReached = append(notReached, s.Name)
		}
	}
	if len(steps) < 2 { // nothing was tested: one line says why
		if o.printsSteps && len(steps) == 1 {
			return "" // that step has said it
		}
		return summary
	}

	var lines []string
	if !o.printsSteps {
		lines = append(lines, summary, "")
		lines = append(lines, steps...)
	}
	addList := func(title string, names []string) {
		if len(names) > 0 {
			lines = append(lines, title+": "+text.List(names, 10))
		}
	}
	var skipped []string
	for _, s := range r.Skipped {
		skipped = append(skipped, s.Node+" ("+s.Reason+")")
	}
	addList("not reached", notReached)
	lines = append(lines, "")
	addList("nodes", r.Nodes)
	addList("not covered by this run", r.Others)
	addList("cannot be covered", skipped)
	lines = append(lines, r.Notes...)
	addList("removed from earlier runs", r.RemovedOld)
	addList("left behind in "+cmp.Or(r.Namespace, r.Server), r.Leftovers)
	if o.printsSteps && r.Status == health.OK {
		lines = append(lines, summary)
	}
	return strings.TrimRight(strings.Join(lines, "\n"), "\n")
}

// stepLine says what a step proves, or why it does not.
func (o smokeOutput) stepLine(s smoke.Step) string {
	status := o.screen.Status(s.Status, fmt.Sprintf("%-8s", upperCase(s.Status)))
	result := fmt.Sprintf("  %-8s  %5.2fs  ", s.Name, s.Seconds)
	return status + result + o.screen.WrapAt(cmp.Or(s.Reason, s.Proves), 8+len(result))
}

// Package report writes the status of a cluster or a node as text, for terminals and pipes.
package report

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/agent/screen"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// These lines end a text that does not fit on the screen.
const (
	howToSeeAll = "To see the rest, add | less to the command."
	notAll      = "This is not all. " + howToSeeAll
)

// Text returns the complete status, for pipes and files.
func Text(s *diagnosis.Status) string { return TextFor(s, screen.Screen{}) }

// TextFor returns as much of the status as fits on a screen: the causes with their steps and effects, then the
// problems without a known cause, then one line about the nodes.
func TextFor(s *diagnosis.Status, to screen.Screen) string {
	w := statusWriter{layout: layout{Screen: to}, status: s}
	title := "OTHER PROBLEMS, NO CAUSE KNOWN\n"
	if len(s.Causes) == 0 {
		title = "PROBLEMS WITHOUT A KNOWN CAUSE\n"
		w.addHeadline()
	}
	for i := range s.Causes {
		w.addCause(&s.Causes[i])
	}
	unknown, recovering := s.SplitUnexplained()
	w.addTable(table{title: title, groups: unknown, priority: otherProblem, hasAdvice: true})
	w.addTable(table{title: "RECOVERING\n", groups: recovering, priority: detail})

	if s.Coverage.Text != "" {
		w.add(detail, nil, "\n"+w.line("  ", printable(s.Coverage.Text))).isOptional = true
	}

	return w.finish(w.line("", printable(nodesLine(s))))
}

// statusWriter turns a status into blocks.
type statusWriter struct {
	layout
	status *diagnosis.Status
	causes []*block // the heading of each cause
}

// finish returns the blocks that fit on the screen, and below them the footer, which may be empty.
func (w *statusWriter) finish(footer string) string {
	rows := w.Height - 1 // one is for the prompt
	if !w.fit(rows - height(paragraph(footer))) {
		w.fit(rows - height(paragraph(w.line("", notAll)+footer)))
		footer = w.line("", w.omission()) + footer
	}
	return w.Cut(w.text()+paragraph(footer), notAll)
}

// paragraph puts an empty line above lines, if there are any.
func paragraph(lines string) string {
	if lines == "" {
		return ""
	}
	return "\n" + lines
}

// omission says that the text is incomplete, and whether causes are missing.
func (w *statusWriter) omission() string {
	for i, heading := range w.causes {
		if !heading.isShown {
			return fmt.Sprintf("%d of %d causes. %s", i, len(w.causes), howToSeeAll)
		}
	}
	return notAll
}

// addHeadline adds the first line of a status without causes.
func (w *statusWriter) addHeadline() {
	s := w.status
	if len(s.Unexplained) == 0 {
		w.add(essential, nil, w.line("", label(w.Screen, s.Status)+w.Bold(printable(s.Headline()))))
		return
	}
	first := &s.Unexplained[0]
	heading := w.add(essential, nil, w.line("", label(w.Screen, s.Status)+headline(w.Screen, first)))
	w.addEvidence(first, heading)
}

// headline returns the text of a group in bold, and its details if they are short.
func headline(to screen.Screen, g *diagnosis.Group) string {
	return to.Bold(printable(g.Text)) + printable(strings.TrimPrefix(g.Headline(), g.Text))
}

func causeHeadline(to screen.Screen, c *diagnosis.Cause) string {
	return to.Wrap(to.Status(c.Severity, "CAUSE:")+" "+headline(to, &c.Group), "  ") + "\n"
}

// label is "WARNING: " in the colour of the status.
func label(to screen.Screen, status health.Status) string {
	return to.Status(status, strings.ToUpper(status.String())+":") + " "
}

func (w *statusWriter) addCause(c *diagnosis.Cause) {
	heading := w.addHeading(c)
	// The body of a later cause only gets the rows that the first cause leaves.
	body := essential
	if len(w.causes) > 1 {
		body = otherAdvice
	}
	w.addEvidence(&c.Group, heading)
	age := text.Duration(w.status.Time.Sub(c.Since))
	where := fmt.Sprintf("On %s since %s UTC (%s). %s", text.List(c.Places(), 3), w.status.Clock(c.Since), age, c.Why)
	w.add(firstStep, heading, w.line("", printable(strings.TrimSpace(where))))
	if p := &w.status.Partition; c.ID == "split" && len(p.OtherSide) > 0 {
		w.add(max(body, reason), heading, "\n"+w.side("This side:  ", p.Reached, p.EtcdHere)+w.side("Other side: ", p.OtherSide, p.EtcdThere))
	}
	w.addAdvice(c, heading, body)

	groups := []diagnosis.Group{c.Group}
	if w.Width > 0 { // the row of the cause would repeat the heading
		groups = c.Effects
	}
	w.addTable(table{groups: groups, priority: max(body, effect), needs: heading})
}

func (w *statusWriter) addHeading(c *diagnosis.Cause) *block {
	lines := causeHeadline(w.Screen, c)
	var heading *block
	switch before := len(w.causes); {
	case before == 0:
		heading = w.add(essential, nil, lines)
	case before == 1:
		heading = w.add(reason, w.causes[0], "\n"+lines)
	case before < leading:
		heading = w.add(nextCause, w.causes[before-1], "\n"+lines)
	default:
		heading = w.add(otherProblem, w.causes[before-1], "\n"+lines)
	}
	w.causes = append(w.causes, heading)
	return heading
}

// side describes one side of a network partition.
func (w *statusWriter) side(name string, nodes []string, etcd string) string {
	return w.line("  ", name+printable(strings.TrimSuffix(text.List(nodes, 8)+"; "+etcd, "; ")))
}

// addAdvice adds what to do about a cause. A step is never shown without the warning and the steps before it.
func (w *statusWriter) addAdvice(c *diagnosis.Cause, heading *block, body priority) {
	if body == essential || w.Height == 0 { // on a screen, later causes are compact
		w.add(nextStep, heading, "\n").isOptional = true
	}
	previous := heading
	if c.Avoid != "" {
		previous = w.add(min(body, nextCause), heading, w.line("  ", w.Status(health.Warning, "CAREFUL:")+" "+printable(c.Avoid)))
	}
	urgency := firstStep
	for i, step := range c.Next {
		lines := w.line("   ", fmt.Sprintf("%d. %s", i+1, printable(step.Text)))
		if step.Command != "" {
			lines += w.Bold(w.WrapCommand(printable(step.Command), "     ")) + "\n"
		}
		previous = w.add(max(body, urgency), previous, lines)
		urgency = nextStep
	}
	if c.Runbook != "" {
		w.add(max(body, nextCause), heading, w.line("", "More: grapevine runbook "+printable(c.Runbook)))
	}
}

// nodesLine is "8 nodes: 2 critical, 6 ok. As seen from node-3." It begins with the name of the cluster, if that has one.
func nodesLine(s *diagnosis.Status) string {
	var parts []string
	for _, count := range CountStatuses(s.Nodes) {
		parts = append(parts, fmt.Sprintf("%d %s", count.Nodes, count.Word))
	}
	line := fmt.Sprintf("%s: %s. As seen from %s", text.Plural(len(s.Nodes), "node"), cmp.Or(strings.Join(parts, ", "), "none known"), s.Node)
	if name := s.ClusterName(); name != "" {
		line = "Cluster " + name + ", " + line
	}
	if len(s.Nodes) > 1 && len(s.Partition.Reached) == 1 {
		line += "; it reaches no other agent"
	}
	return line + "." + silenceCount(s)
}

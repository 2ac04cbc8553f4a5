package report

import (
	"cmp"
	"slices"
	"strings"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/agent/screen"
)

// Measurement is what a check has measured for one subject.
type Measurement struct {
	Check   string `json:"check"`
	Subject string `json:"subject"`
	Text    string `json:"text"` // such as "usage 84 % (limit 85 %)"
}

// ResultsText returns the causes that concern a node with what to do, and its problems as its checks report them,
// including ignored ones. It is for pipes and files.
func ResultsText(s *diagnosis.Status) string { return ResultsTextFor(s, nil, screen.Screen{}) }

// ResultsTextFor returns as much of ResultsText and of the measurements as fits on a screen.
func ResultsTextFor(s *diagnosis.Status, measured []Measurement, to screen.Screen) string {
	w := statusWriter{layout: layout{Screen: to}, status: s}
	problems := slices.Concat(s.Problems, s.Ignored)
	for i := range s.Nodes {
		n := &s.Nodes[i]
		lines := w.line("", label(to, n.Status)+printable(strings.TrimSuffix(n.Node+": "+n.Reason, ": ")))
		if !n.Up && len(problems) > 0 {
			lines += "These are its last known results.\n"
		}
		w.add(essential, nil, lines)
		if n.Holds != "" {
			w.add(detail, nil, w.line("", "It holds "+printable(n.Holds)))
		}
	}
	if len(s.Causes) > 0 {
		w.add(essential, nil, "\n")
	}
	var shown []diagnosis.Evidence
	for i := range s.Causes {
		w.addCause(&s.Causes[i])
		shown = append(shown, s.Causes[i].Evidence()...)
	}
	unknown, _ := s.SplitUnexplained()
	for i := range unknown {
		w.addUnexplained(&unknown[i])
		shown = append(shown, unknown[i].Evidence()...)
	}
	w.addProblems(problems, shown)
	w.addMeasurements(measured)
	return w.finish("")
}

// addUnexplained adds a problem without a known cause, with what to do.
func (w *statusWriter) addUnexplained(g *diagnosis.Group) {
	lines := w.line("  ", w.Status(g.Status, "NO CAUSE KNOWN:")+" "+headline(w.Screen, g))
	lines += silenceLines(w.Screen, "", g.Silences) + EvidenceLines(w.Screen, "", g.Evidence())
	if g.Remedy != "" {
		lines += w.line("", printable(g.Remedy))
	}
	lines += w.line("", "More: grapevine runbook "+printable(cmp.Or(g.Runbook, g.Check)))
	w.add(otherProblem, nil, "\n"+lines)
}

// addProblems adds a row for each problem, and its error unless that is among the evidence above.
func (w *statusWriter) addProblems(problems []diagnosis.Problem, shown []diagnosis.Evidence) {
	var cells screen.Table
	cells.Add("SINCE", "STATUS", "CHECK", "SUBJECT", "REASON")
	for _, p := range problems {
		status := w.Status(p.Status, p.Status.String())
		cells.Add(w.status.Clock(p.Start()), status, printable(p.Check), printable(p.Subject), printable(p.Reason))
	}
	rows := cells.Rows(w.Screen)
	for i := range problems {
		if logged := problems[i].LastError(); !logged.IsAmong(shown) {
			rows[i+1] += EvidenceLines(w.Screen, "  ", logged.Evidence())
		}
	}
	if len(problems) > 0 && len(w.causes) > 0 { // a cause speaks of "the problems below", and means its effects
		rows[0] = "PROBLEMS ON " + printable(problems[0].Node) + ", WHATEVER THEIR CAUSE\n" + rows[0]
	}
	w.addRows(rows, nextCause, otherProblem)
}

func (w *statusWriter) addMeasurements(measured []Measurement) {
	var cells screen.Table
	cells.Add("CHECK", "SUBJECT", "MEASURED")
	for _, m := range measured {
		cells.Add(printable(m.Check), printable(m.Subject), printable(m.Text))
	}
	w.addRows(cells.Rows(w.Screen), detail, detail)
}

// addRows adds a table that begins with its header, unless it has no other row. A short screen omits its last rows.
func (w *statusWriter) addRows(rows []string, ofFirst, ofOthers priority) {
	if len(rows) < 2 {
		return
	}
	previous := w.add(ofFirst, nil, "\n"+rows[0]+rows[1])
	for _, row := range rows[2:] {
		previous = w.add(ofOthers, previous, row)
	}
}

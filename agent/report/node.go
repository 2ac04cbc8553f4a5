package report

import (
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

// ResultsText returns the evidence of the causes that concern a node, and its problems as its checks report them,
// including ignored ones. It is for pipes and files.
func ResultsText(s *diagnosis.Status) string { return ResultsTextFor(s, nil, screen.Screen{}) }

// ResultsTextFor is ResultsText for a screen, followed by measurements. It omits the last rows if they do not fit.
func ResultsTextFor(s *diagnosis.Status, measured []Measurement, to screen.Screen) string {
	problems := slices.Concat(s.Problems, s.Ignored)
	var b strings.Builder
	for i := range s.Nodes {
		n := &s.Nodes[i]
		headline := strings.TrimSuffix(n.Node+": "+n.Reason, ": ")
		b.WriteString(to.Wrap(label(to, n.Status)+printable(headline), "") + "\n")
		if !n.Up && len(problems) > 0 {
			b.WriteString("These are its last known results.\n")
		}
	}
	var shown []diagnosis.Evidence
	for i := range s.Causes {
		c := &s.Causes[i]
		if evidence := c.Evidence(); len(evidence) > 0 {
			b.WriteString("\n" + causeHeadline(to, c) + EvidenceLines(to, "", evidence))
			shown = append(shown, evidence...)
		}
	}
	if len(problems) > 0 {
		var cells screen.Table
		cells.Add("SINCE", "STATUS", "CHECK", "SUBJECT", "REASON")
		for _, p := range problems {
			status := to.Status(p.Status, p.Status.String())
			cells.Add(s.Clock(p.Start()), status, printable(p.Check), printable(p.Subject), printable(p.Reason))
		}
		rows := cells.Rows(to)
		b.WriteString("\n" + rows[0])
		for i := range problems {
			b.WriteString(rows[i+1])
			if logged := problems[i].LastError(); !logged.IsAmong(shown) {
				b.WriteString(EvidenceLines(to, "  ", logged.Evidence()))
			}
		}
	}
	if len(measured) > 0 {
		var cells screen.Table
		cells.Add("CHECK", "SUBJECT", "MEASURED")
		for _, m := range measured {
			cells.Add(printable(m.Check), printable(m.Subject), printable(m.Text))
		}
		b.WriteString("\n" + cells.Layout(to))
	}
	return to.Cut(b.String(), notAll)
}

package report

import (
	"fmt"
	"strings"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/agent/screen"
)

// labelWidth is the number of columns before the text of a line with a label.
const labelWidth = len(diagnosis.LabelOnlyHere + ": ")

// labelled returns a line whose text is aligned with that of the other labels, also where it is wrapped.
func labelled(to screen.Screen, indent string, label diagnosis.Label, text string) string {
	padding := strings.Repeat(" ", labelWidth-len(label+":"))
	return fmt.Sprintln(indent + to.Bold(string(label)+":") + padding + to.WrapAt(to.Hints(printable(text)), len(indent)+labelWidth))
}

// EvidenceLines returns all lines, for texts that are not shortened.
func EvidenceLines(to screen.Screen, indent string, evidence []diagnosis.Evidence) (lines string) {
	for _, e := range evidence {
		lines += labelled(to, indent, e.Label, e.Sentence())
	}
	return lines
}

// addEvidence adds what says why a group fails, below its headline. The best line stays longest on a short screen:
// an error, or else the details, which then have the answer of the program.
func (w *statusWriter) addEvidence(g *diagnosis.Group, heading *block) {
	if len(g.Silences) > 0 {
		w.add(reason, heading, silenceLines(w.Screen, "", g.Silences))
	}
	lines := g.Evidence()
	hasDetailsAsReason := g.LongDetails() != "" && g.Log == nil
	for i, e := range lines {
		urgency := nextStep
		switch {
		case i == 0 && !hasDetailsAsReason:
			urgency = reason
		case i == 0 || e.Label == diagnosis.LabelError || e.Label != lines[i-1].Label:
			urgency = evidence
		}
		w.add(urgency, heading, labelled(w.Screen, "", e.Label, e.Sentence()))
	}
	if g.LongDetails() == "" {
		return
	}
	urgency := evidence
	if hasDetailsAsReason {
		urgency = reason
	}
	w.add(urgency, heading, labelled(w.Screen, "", "Details", g.LongDetails()))
}

package report

import (
	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/agent/screen"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
)

// silenceLines returns a line for each silence.
func silenceLines(to screen.Screen, indent string, silences []diagnosis.Silence) (lines string) {
	for _, s := range silences {
		lines += labelled(to, indent, "Silenced", s.String())
	}
	return lines
}

// silenceCount reminds of all silences, also of those that match nothing now. It is empty if there are none.
func silenceCount(s *diagnosis.Status) string {
	if len(s.Silences) == 0 {
		return ""
	}
	return " " + text.Plural(len(s.Silences), "silence") + ": see grapevine silence."
}

// SilencesText returns the table of all silences.
func SilencesText(to screen.Screen, s *diagnosis.Status) string {
	if len(s.Silences) == 0 {
		return "Nothing is silenced.\n"
	}
	var cells screen.Table
	cells.Add("WHAT", "NODE", "UNTIL", "LEFT", "REASON")
	for _, silence := range s.Silences {
		node := silence.Node
		if node == "" {
			node = "(all)"
		}
		cells.Add(printable(silence.What), printable(node), text.Time(silence.Until), text.Duration(silence.Until.Sub(s.Time)), printable(silence.Reason))
	}
	return cells.Layout(to)
}

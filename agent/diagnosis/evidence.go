package diagnosis

import (
	"slices"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/base/text"
)

// Label says what a line of evidence is.
type Label string

// The labels, in the order in which they are shown.
const (
	LabelError    Label = "Error"     // a line of the log of what fails
	LabelChanged  Label = "Changed"   // what is different from when it worked
	LabelOnlyHere Label = "Only here" // what is different from the healthy nodes
)

// Evidence is a line that says why something fails. Terminals, pages and messages all show these lines.
type Evidence struct {
	Label Label
	Text  string
	// Source says in which log Text is: "in kubelet.service on node-1". It is empty unless Text is quoted from a log.
	Source string
}

// Sentence returns the line without its label.
func (e Evidence) Sentence() string {
	if e.Source == "" {
		return e.Text
	}
	return e.Text + " (" + e.Source + ")"
}

func (e Evidence) String() string { return string(e.Label) + ": " + e.Sentence() }

// Evidence returns the errors of a group, then its changes, then its differences. The best of each comes first.
func (g *Group) Evidence() (lines []Evidence) {
	for _, e := range g.Errors() {
		lines = append(lines, e.Evidence()...)
	}
	if len(g.MoreLogsOn) > 0 {
		more := "more on " + text.List(g.MoreLogsOn, 3) + "; see grapevine status " + text.ShellQuote(g.MoreLogsOn[0])
		lines = append(lines, Evidence{Label: LabelError, Text: more})
	}
	for _, c := range g.Hints.Changes {
		lines = append(lines, Evidence{Label: LabelChanged, Text: c.Text()})
	}
	for _, d := range g.Hints.Differences {
		lines = append(lines, Evidence{Label: LabelOnlyHere, Text: d.Text()})
	}
	return lines
}

// Evidence returns the error as one line, and none if e is nil.
func (e *LastError) Evidence() []Evidence {
	if e == nil {
		return nil
	}
	line := strings.TrimPrefix(e.Text, string(LabelError)+": ") // many programs print this label, too
	return []Evidence{{Label: LabelError, Text: line, Source: "in " + e.Source + " on " + text.List(e.allNodes(), 3)}}
}

// IsAmong reports whether some evidence already has the error. That is false if e is nil.
func (e *LastError) IsAmong(evidence []Evidence) bool {
	own := e.Evidence()
	return len(own) > 0 && slices.ContainsFunc(evidence, func(other Evidence) bool { return other.Text == own[0].Text })
}

// WithEvidence returns a sentence followed by its evidence, for where there is only one line.
func WithEvidence(sentence string, evidence []Evidence) string {
	parts := []string{sentence}
	for _, e := range evidence {
		parts = append(parts, e.String())
	}
	return strings.Join(parts, ". ")
}

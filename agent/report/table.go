package report

import (
	"cmp"
	"fmt"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/agent/screen"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
)

// table lists groups, with their effects indented below them.
type table struct {
	title     string // a whole line, or empty
	groups    []diagnosis.Group
	priority  priority // of the leading rows
	needs     *block
	hasAdvice bool // below each row, unless an earlier row has the same advice
}

type row struct {
	*diagnosis.Group
	indent string
}

func flatten(groups []diagnosis.Group, indent string) (rows []row) {
	for i := range groups {
		rows = append(rows, row{Group: &groups[i], indent: indent})
		rows = append(rows, flatten(groups[i].Effects, indent+"  ")...)
	}
	return rows
}

func (w *statusWriter) addTable(t table) {
	rows := flatten(t.groups, "")
	if len(rows) == 0 {
		return
	}
	var cells screen.Table
	cells.Add("SINCE", "STATUS", "WHAT", "WHERE")
	for _, r := range rows {
		status := w.Status(r.Status, r.Status.String())
		cells.Add(w.status.Clock(r.Since), status, r.indent+printable(r.Text), printable(diagnosis.ShortNodes(r.Places())))
	}
	lines := cells.Rows(w.Screen)
	header := lines[0]
	lines = lines[1:]
	lines[0] = "\n" + t.title + header + lines[0]

	previous := t.needs
	isGiven := map[string]bool{}
	for i, r := range rows {
		if i == leading {
			t.priority = detail
		}
		isBelowHeadline := t.needs != nil || w.isInHeadline(r.Group)
		if !isBelowHeadline { // which has the silences
			lines[i] += silenceLines(w.Screen, "  ", r.Silences)
		}
		previous = w.add(t.priority, previous, lines[i])
		if !t.hasAdvice {
			continue
		}
		advised := previous // a remedy may refer to the error above it
		if lines := EvidenceLines(w.Screen, "  ", r.Evidence()); lines != "" && !w.isInHeadline(r.Group) {
			advised = w.add(otherAdvice, previous, lines)
		}
		if remedy := w.remedy(r.Group); !isGiven[remedy] {
			isGiven[remedy] = true
			w.add(otherAdvice, advised, remedy)
		}
	}
}

// isInHeadline reports whether the first line of the status is about g, and has its evidence.
func (w *statusWriter) isInHeadline(g *diagnosis.Group) bool {
	return len(w.status.Causes) == 0 && g.ID == w.status.Unexplained[0].ID
}

// remedy returns what to do about a problem without a known cause.
func (w *statusWriter) remedy(g *diagnosis.Group) (lines string) {
	const indent = "  "
	if g.Remedy != "" {
		lines = w.line(indent, indent+printable(g.Remedy))
	}
	more := fmt.Sprintf("More: grapevine status %s; grapevine runbook %s", text.ShellQuote(g.Nodes[0]), cmp.Or(g.Runbook, g.Check))
	return lines + w.line(indent, indent+printable(more))
}

package page

import (
	"fmt"
	"slices"
	"strings"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/agent/history"
	"github.com/grapevine-mesh/grapevine/agent/report"
	"github.com/grapevine-mesh/grapevine/agent/screen"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
)

// maxTextCell is how many bytes of a name or a reason are in a table for a terminal.
const maxTextCell = 400

// text is the page for a terminal.
func (h *historyPage) text(recordedBy string) string {
	b := &strings.Builder{}
	fmt.Fprintf(b, "%s\n%s, as %s has recorded it\n", text.Clip(h.Headline(), maxTextCell), h.HeadlineTime(), recordedBy)
	for _, gap := range h.Gaps {
		fmt.Fprintf(b, "No agent is known to have recorded %s UTC\n", gap.Describe())
	}
	for _, omission := range slices.Concat(h.Omissions, h.UnknownChanges) {
		fmt.Fprintln(b, omission)
	}
	if len(h.Changes) > 0 {
		b.WriteString("\n" + report.ChangeList(screen.Screen{}, h.Changes))
	}
	if len(h.Causes)+len(h.Others) == 0 {
		return b.String()
	}
	var table screen.Table
	table.Add("WHEN", "LASTED", "STATUS", "WHAT", "WHERE")
	evidence := [][]diagnosis.Evidence{nil} // of each row
	addRow := func(indentation string, p *history.Problem, itsEvidence []diagnosis.Evidence) {
		row := h.Row(p)
		table.Add(row.When, row.Lasted, row.Status.String(), indentation+text.Clip(row.Headline(), maxTextCell), text.Clip(row.Where, maxTextCell))
		evidence = append(evidence, itsEvidence)
	}
	for _, cause := range h.Causes {
		addRow("", &cause.Problem, cause.Evidence())
		for i := range cause.Problems {
			addRow("  ", &cause.Problems[i], nil) // their errors would hide that of the cause
		}
	}
	for i := range h.Others {
		addRow("", &h.Others[i], h.Others[i].Evidence())
	}
	b.WriteString("\n")
	for i, row := range table.Rows(screen.Screen{}) {
		b.WriteString(row + report.EvidenceLines(screen.Screen{}, "  ", evidence[i]))
	}
	return b.String()
}

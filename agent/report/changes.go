package report

import (
	"strings"

	"github.com/grapevine-mesh/grapevine/agent/history"
	"github.com/grapevine-mesh/grapevine/agent/screen"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/view/change"
)

// Changes returns the changes among events, and says which are missing.
func Changes(to screen.Screen, events []history.Event) string {
	var b strings.Builder
	for _, omission := range history.Omissions(events) {
		b.WriteString(to.Wrap(omission, "") + "\n")
	}
	changes := history.Changes(events)
	if len(changes) == 0 {
		return b.String() + "No change is recorded for this time.\n"
	}
	return b.String() + ChangeList(to, changes)
}

// ChangeList returns changes as a table, or for a terminal as a list in which paths can use the whole width.
func ChangeList(to screen.Screen, changes []history.Event) string {
	var list strings.Builder
	var table screen.Table
	table.Add("WHEN (UTC)", "WHERE", "WHAT WAS CHANGED")
	for i := range changes {
		c := &changes[i]
		when := c.From.UTC().Format("Jan 2 15:04:05")
		where := printable(text.List(c.Nodes, 3))
		table.Add(when, where, printable(c.Text))
		list.WriteString(to.Wrap(to.Bold(when)+" UTC on "+where, "  ") + "\n" + to.Wrap("  "+printable(c.Text), "  ") + "\n")
	}
	if to.Width > 0 {
		return list.String()
	}
	return table.Layout(to)
}

// Differences returns how the nodes differ.
func Differences(to screen.Screen, differences []change.Difference) string {
	if len(differences) == 0 {
		return "No difference between the nodes is known.\n"
	}
	var b strings.Builder
	for _, d := range differences {
		b.WriteString(to.Bold(printable(d.Title())) + "\n")
		for _, v := range d.Listed() {
			b.WriteString(to.Wrap("  "+printable(v.Value+" on "+text.List(v.Nodes, 4)), "    ") + "\n")
		}
	}
	return b.String()
}

package main

import (
	"strings"

	"github.com/grapevine-mesh/grapevine/agent/screen"
	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
)

// markdownWriter lays out a runbook for a terminal.
type markdownWriter struct {
	strings.Builder
	screen    screen.Screen
	isCode    bool
	isShell   bool
	paragraph string       // or item of a list, whose lines are read
	table     screen.Table // whose rows are read
}

// layoutMarkdown breaks the lines of a runbook where the screen ends, and emphasizes headings and commands.
func layoutMarkdown(text string, to screen.Screen) string {
	if to.Width == 0 {
		return text
	}
	w := markdownWriter{screen: to}
	for line := range strings.Lines(text) {
		w.add(strings.TrimRight(line, "\n"))
	}
	w.endBlock()
	return w.String()
}

// listMark is the beginning of an item in a list.
var listMark = lazy.MustCompile(`^ *([-*]|\d+\.) +`)

func (w *markdownWriter) add(line string) {
	content := strings.TrimSpace(line)
	switch {
	case strings.HasPrefix(content, "```"):
		w.endBlock()
		w.isCode = !w.isCode
		w.isShell = content == "```sh"
	case w.isCode:
		code := "    " + line
		if w.isShell {
			code = w.screen.WrapCommand(content, strings.Repeat(" ", 4+strings.Index(line, content)))
		}
		w.WriteString(w.screen.Bold(code) + "\n")
	case content == "":
		w.endBlock()
		w.WriteString("\n")
	case strings.HasPrefix(content, "#"):
		w.WriteString(w.screen.Bold(line) + "\n")
	case strings.HasPrefix(content, "|"):
		w.addRow(strings.Split(strings.Trim(content, "|"), "|"))
	case listMark.MatchString(line):
		w.endBlock()
		w.paragraph = line
	case w.paragraph == "":
		w.paragraph = line
	default:
		w.paragraph += " " + content
	}
}

func (w *markdownWriter) addRow(cells []string) {
	if strings.HasPrefix(cells[0], "---") { // the line below the header
		return
	}
	for i := range cells {
		cells[i] = strings.TrimSpace(cells[i])
	}
	w.table.Add(cells...)
}

// endBlock writes the paragraph or the table that has ended.
func (w *markdownWriter) endBlock() {
	if w.paragraph != "" {
		indent := strings.Repeat(" ", len(listMark.FindString(w.paragraph)))
		w.WriteString(w.screen.Wrap(w.paragraph, indent) + "\n")
	}
	w.WriteString(w.table.Layout(w.screen))
	w.paragraph = ""
	w.table = screen.Table{}
}

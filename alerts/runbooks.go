// Package alerts embeds the runbooks, so that every agent has them. Beside them
// are the rules for Prometheus.
package alerts

import (
	"embed"
	"io/fs"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
)

//go:embed runbooks/*.md
var runbooks embed.FS

// Runbook returns the Markdown of the runbook of a cause, a check or an alert.
func Runbook(name string) (string, error) {
	text, err := runbooks.ReadFile("runbooks/" + name + ".md")
	return linkToManual.ReplaceAllString(withoutMarks(string(text)), "`$1`"), err
}

// linkToManual matches a link to a page that agents do not have. Runbooks name its file instead.
var linkToManual = lazy.MustCompile(`\[[^\]]+\]\(\.\./\.\./([^)]+)\)`)

// Names lists all runbooks.
func Names() (names []string) {
	files, _ := fs.Glob(runbooks, "runbooks/*.md") // the pattern is well formed
	for _, file := range files {
		names = append(names, strings.TrimSuffix(strings.TrimPrefix(file, "runbooks/"), ".md"))
	}
	return names
}

// mark matches the lines between which `make docs` writes.
var mark = lazy.MustCompile(`(?m)^<!-- .* -->\n`)

func withoutMarks(text string) string {
	return strings.ReplaceAll(mark.ReplaceAllString(text, ""), "\n\n\n", "\n\n")
}

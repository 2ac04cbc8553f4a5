package text

import (
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
)

var needsNoQuotes = lazy.MustCompile(`^[\w.:/@%+=,-]+$`)

// ShellQuote returns s as one word of a shell command, or a part of one, whatever a check
// has found as a name. It is never an option.
func ShellQuote(s string) string {
	s = strings.TrimLeft(s, "-")
	if needsNoQuotes.MatchString(s) {
		return s
	}
	return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
}

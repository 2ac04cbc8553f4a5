package text

import (
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
)

// EscapeSequence matches what a terminal obeys instead of showing it (ECMA-48): a control sequence such as a color,
// a control string such as a link, or a short sequence such as the choice of a character set.
var EscapeSequence = lazy.MustCompile(`(?:\x1b\[|\x{9b})[0-?]*[ -/]*[@-~]|\x1b[\]PX^_][^\a\x1b]*(?:\a|\x1b\\)|\x1b[ -/]*[0-~]`)

// WithoutEscapes removes the escape sequences of terminals.
func WithoutEscapes(s string) string {
	if !strings.Contains(s, "\x1b") && !strings.Contains(s, "\u009b") {
		return s
	}
	return EscapeSequence.ReplaceAllString(s, "")
}

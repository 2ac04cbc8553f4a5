// Package screen lays out text for terminals: it breaks lines between words, makes tables fit, and adds colours.
package screen

import (
	"strings"
	"unicode/utf8"

	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// Screen is what a text is written for. The zero value stands for pipes and files: lines may have any length,
// and there are no colours.
type Screen struct {
	Width  int // in columns; 0: any
	Height int // in rows; 0: any
	Color  bool
	Plugin bool // the user has typed kubectl grapevine
}

// Codes of ANSI terminals. These colours belong to the 16 that users choose themselves, so they can be read on
// any background.
const (
	bold      = "1"
	boldRed   = "1;31"
	green     = "32"
	yellow    = "33"
	magenta   = "35"
	codeBegin = "\x1b["
	codeEnd   = "m"
	reset     = codeBegin + "0" + codeEnd
)

var codes = lazy.MustCompile(`\x1b\[[0-9;]*m`)

func (s Screen) paint(code, text string) string {
	if !s.Color || text == "" {
		return text
	}
	return codeBegin + code + codeEnd + text + reset
}

// Bold emphasizes a text.
func (s Screen) Bold(text string) string { return s.paint(bold, text) }

// Status gives a text the colour of a status.
func (s Screen) Status(status health.Status, text string) string {
	switch status {
	case health.OK:
		return s.paint(green, text)
	case health.Warning:
		return s.paint(yellow, text)
	case health.Critical:
		return s.paint(boldRed, text)
	}
	return s.paint(magenta, text)
}

// Cut keeps the first lines that fit on the screen, with a row for the prompt. If some are missing, the last line
// says how to see them.
func (s Screen) Cut(text, howToSeeAll string) string {
	if s.Height == 0 || strings.Count(text, "\n") < s.Height {
		return text
	}
	lines := strings.SplitAfterN(text, "\n", max(1, s.Height-1))
	return strings.Join(lines[:len(lines)-1], "") + howToSeeAll + "\n"
}

// width returns how many columns a line takes, which colours do not change.
func width(line string) int { return utf8.RuneCountInString(codes.ReplaceAllString(line, "")) }

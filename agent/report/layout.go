package report

import (
	"cmp"
	"slices"
	"strings"
	"unicode"

	"github.com/grapevine-mesh/grapevine/agent/screen"
)

// priority decides which blocks a screen shows if it is too small for all. Lower values come first.
type priority int

const (
	essential    priority = iota // the headline of the first cause, and what would make it worse
	reason                       // the best line that says why, of the first two causes; the headline of the second
	firstStep                    // of the first cause; where and since when these two causes are
	evidence                     // their other errors, and their best change and difference
	nextCause                    // the third cause, and what would make the leading causes worse
	nextStep                     // the other steps and hints of the first cause
	otherProblem                 // further causes, and the leading problems without a known cause
	effect                       // the leading effects of the first cause
	otherAdvice                  // for anything but the first cause
	detail
)

// leading is how many causes, and how many rows of a table, have priority over the rest.
const leading = 3

// block is a group of lines that are shown or omitted together.
type block struct {
	text     string // ends with a line feed
	priority priority
	needs    *block // is omitted without this block, as advice is without its problem; may be nil
	isShown  bool
	// isOptional is set if the reader need not be told that the block is omitted.
	isOptional bool
}

// layout collects the blocks of a text in reading order.
type layout struct {
	screen.Screen
	blocks []*block
}

func (l *layout) add(p priority, needs *block, text string) *block {
	if needs != nil {
		p = max(p, needs.priority)
	}
	b := &block{text: text, priority: p, needs: needs}
	l.blocks = append(l.blocks, b)
	return b
}

// line wraps a text at the width of the screen. Continuation lines begin with indent.
func (l *layout) line(indent, text string) string { return l.Wrap(l.Hints(text), indent) + "\n" }

// fit chooses the blocks to show in a number of rows, and reports whether that is all that matters.
func (l *layout) fit(rows int) (isComplete bool) {
	byPriority := slices.Clone(l.blocks)
	slices.SortStableFunc(byPriority, func(a, b *block) int { return cmp.Compare(a.priority, b.priority) })
	isComplete = true
	for _, b := range byPriority {
		hasRoom := l.Height == 0 || b.priority == essential || height(b.text) <= rows
		hasContext := b.needs == nil || b.needs.isShown
		b.isShown = hasRoom && hasContext
		if b.isShown {
			rows -= height(b.text)
		} else if !b.isOptional {
			isComplete = false
		}
	}
	return isComplete
}

// text returns the blocks that fit has chosen.
func (l *layout) text() string {
	var all strings.Builder
	for _, b := range l.blocks {
		if b.isShown {
			all.WriteString(b.text)
		}
	}
	return all.String()
}

func height(text string) int { return strings.Count(text, "\n") }

// printable removes what a terminal interprets instead of printing it, such as escape codes and marks that change
// the direction of writing. Names and reasons from other nodes may contain them.
func printable(foreign string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case unicode.IsControl(r): // also a line break
			return ' '
		case unicode.IsPrint(r):
			return r
		}
		return -1
	}, foreign)
}

package chat

import (
	"strings"
	"unicode/utf8"

	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// Message is what people read. All fields are plain text.
type Message struct {
	Severity health.Status // OK if nothing is wrong any more
	Title    string
	Lines    []string // each begins with words of our own, so that no service takes it for a list or a heading
	Command  string   // to be typed; may be empty
	Link     string   // may be empty
}

const (
	// maxPart is the length of the longest title, line or command, in bytes.
	maxPart = 1200
	// minPart is so short that a message with such parts fits every service.
	minPart = 50
	// zeroWidthSpace is invisible, but separates @ from the name that it would mention.
	zeroWidthSpace = "\u200b"
)

// activeInCode matches what may end a code block, or what a service may take for a link or a mention even there.
var activeInCode = lazy.MustCompile("```|<.*>|\\B@[a-zA-Z]|[^\\PC\\n]")

// clip returns a copy in which no part is longer than limit bytes. A command that is cut or escaped could do harm, so
// it is shown as it is or not at all.
func (m *Message) clip(limit int) *Message {
	clipped := *m
	clipped.Title = text.Clip(m.Title, limit)
	clipped.Lines = nil
	for _, line := range m.Lines {
		clipped.Lines = append(clipped.Lines, text.Clip(line, limit))
	}
	if len(m.Command) > limit || !utf8.ValidString(m.Command) || activeInCode.MatchString(m.Command) {
		clipped.Command = ""
		clipped.Lines = append(clipped.Lines, "Run grapevine status to see the command.")
	}
	return &clipped
}

// fit renders the message in at most limit bytes. It shortens the longest parts first, and keeps every line.
func (m *Message) fit(limit int, render func(*Message) string) string {
	for part := maxPart; ; part = part * 9 / 10 {
		rendered := render(m.clip(part))
		if len(rendered) <= limit || part < minPart {
			return rendered
		}
	}
}

// markup is a dialect of Markdown.
type markup struct {
	bold string
	text *strings.Replacer // escapes text
	code *strings.Replacer // escapes the content of a code block
}

func (style markup) render(m *Message) string {
	lines := []string{style.bold + style.text.Replace(m.Title) + style.bold}
	for _, line := range m.Lines {
		lines = append(lines, style.text.Replace(line))
	}
	if m.Command != "" {
		lines = append(lines, "```", style.code.Replace(m.Command), "```")
	}
	if m.Link != "" {
		lines = append(lines, m.Link)
	}
	return strings.Join(lines, "\n")
}

// newMarkdown returns standard Markdown. It also replaces these pairs of old and new text.
func newMarkdown(pairs ...string) markup {
	pairs = append(pairs, "@", "@"+zeroWidthSpace)
	for special := range strings.SplitSeq("\\`*_~|[]#", "") {
		pairs = append(pairs, special, `\`+special)
	}
	return markup{bold: "**", text: strings.NewReplacer(pairs...), code: strings.NewReplacer()}
}

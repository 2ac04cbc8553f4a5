package report

import (
	"html"
	"regexp"
	"strings"
	"testing"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/extension"
	goldmarkhtml "github.com/yuin/goldmark/renderer/html"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/agent/history"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
)

var markupFromNodes = []string{
	"see [the docs](https://example.com) ![x](https://example.com/x.png) [^1] [a]: b",
	"https://example.com www.example.com ops@example.com <https://example.com>",
	"<b>bold</b> <!-- the rest &amp; &#64;ops",
	"@ops (@ops), @team/ops #12 GH-12 a/b#12 :smile: 57a9396",
	"*a* _b_ **c** ~~d~~ $e$",
	"a | b \\| c\n|---|---|\n",
	"` @ops `` @ops ``` @ops",
	"`",
	"`@ops`",
	"\n```\n# heading\n\n    code\n> quote\n- item\n===",
	"ends with \\",
	"ends with #",
	"(((, ))). () ;: \x1b[31mred\x1b[0m \u202e\x00\xff",
}

// renderLikeGitHub keeps raw HTML, so that a test sees it.
func renderLikeGitHub(t *testing.T, markdown string) string {
	t.Helper()
	var rendered strings.Builder
	renderer := goldmark.New(goldmark.WithExtensions(extension.GFM, extension.Footnote), goldmark.WithRendererOptions(goldmarkhtml.WithUnsafe()))
	if err := renderer.Convert([]byte(markdown), &rendered); err != nil {
		t.Fatal(err)
	}
	return rendered.String()
}

var (
	codeSpan = regexp.MustCompile(`<code>[^<\n]*</code>`)
	codeTag  = regexp.MustCompile(`</?code>`)
	anyTag   = regexp.MustCompile(`<[^>]*>`)
	// reference matches what GitHub replaces in rendered text, unless it is code.
	reference = regexp.MustCompile(`[@#$]|GH-|:[a-z]+:|[0-9a-f]{7}`)
)

func FuzzMarkdownText(f *testing.F) {
	for _, foreign := range markupFromNodes {
		f.Add(foreign)
	}
	f.Fuzz(func(t *testing.T, foreign string) {
		want := "<p>a " + text.Clip(foreign, maxEventText) + " z</p>\n"
		for _, markdown := range []string{markdownText(foreign), markdownCode(foreign)} {
			rendered := renderLikeGitHub(t, "a "+markdown+" z")
			isWhole := html.UnescapeString(codeTag.ReplaceAllString(rendered, "")) == want
			if !isWhole || len(anyTag.FindAllString(codeSpan.ReplaceAllString(rendered, ""), -1)) != 2 {
				t.Errorf("%q is shown as %q", markdown, rendered)
			}
		}
	})
}

// Whatever nodes have sent, a report has the same elements, and nothing outside of code that GitHub would replace.
func TestTextFromNodesStaysText(t *testing.T) {
	render := func(foreign string) string {
		events := repairedIncident()
		events = append(events, group("other", -100, -90, "n9"), missing(10, 20))
		for i := range events {
			e := &events[i]
			e.ID += foreign
			e.Text += foreign
			e.Summary += foreign
			e.Subject += foreign
			for j := range e.Nodes {
				e.Nodes[j] += foreign
			}
			if e.Kind == history.Cause {
				e.Log.Text = foreign
				e.Log.Source = foreign
				e.Log.Node = foreign
				e.Stays = []history.Stay{{Node: foreign, From: at(0)}, {Node: foreign, From: at(1)}}
				e.Hints.Changes[0].Nodes[0] += foreign
				e.Hints.Changes[0].Name += foreign
				e.Hints.Differences = []diagnosis.DifferenceHint{{Before: foreign}}
				e.Hints.Differences[0].Value = foreign
			}
		}
		written, err := Incident(sourceOf(foreign, events), Choice{At: at(30)})
		if err != nil {
			t.Fatal(err)
		}
		return codeSpan.ReplaceAllString(renderLikeGitHub(t, written.Markdown), "")
	}
	want := strings.Join(anyTag.FindAllString(render("x"), -1), "")
	for _, foreign := range markupFromNodes {
		outsideCode := render(foreign)
		if strings.Join(anyTag.FindAllString(outsideCode, -1), "") != want {
			t.Errorf("%q changes the elements:\n%s", foreign, outsideCode)
		}
		if found := reference.FindString(html.UnescapeString(outsideCode)); found != "" {
			t.Errorf("%q leaves %q outside of code:\n%s", foreign, found, outsideCode)
		}
	}
}

package page

import (
	"bytes"
	"html/template"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/extension"

	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
)

// runbookPage is what the template of a runbook shows.
type runbookPage struct {
	Request
	Name string
	Text template.HTML
}

// Runbook returns a runbook as a page for browsers.
func Runbook(name, markdown string) ([]byte, error) {
	var html bytes.Buffer
	if err := goldmark.New(goldmark.WithExtensions(extension.Table)).Convert([]byte(markdown), &html); err != nil {
		return nil, err
	}
	return execute("runbook", runbookPage{
		Request: Request{View: RunbooksView},
		Name:    name,
		Text:    template.HTML(codeBlock.ReplaceAllStringFunc(html.String(), withCopyButton)), // safe: goldmark leaves out raw HTML
	})
}

var codeBlock = lazy.MustCompile(`(?s)<pre><code[^>]*>(.*?)\n?</code></pre>`)

// withCopyButton shows a codeBlock as the template "command" does. It drops the last line break, with which
// a shell would run a pasted command before its placeholders are filled in.
func withCopyButton(block string) string {
	escaped := codeBlock.FindStringSubmatch(block)[1]
	return `<span class="command"><code>` + inseparable.ReplaceAllStringFunc(escaped, keepTogether) + `</code><button type="button">Copy</button></span>`
}

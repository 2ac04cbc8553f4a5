package page

import (
	"html/template"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
)

var (
	// inseparable matches a number with its unit, and a word with a hyphen.
	inseparable = lazy.MustCompile(`\S*\d (%|(µs|ms|s|min|h|days?|bytes?|[kKMGT]?i?B)\b)\S*|\S*-\S*`)
	// pathElement matches "--cacert=/", "etc/" and "ca.crt" in "--cacert=/etc/ca.crt".
	pathElement = lazy.MustCompile(`[/=,]*[^/=,]+[/=,]*`)
)

// maxUnbroken is the length of words that fit into a headline on a phone.
const maxUnbroken = 20

// unbroken escapes a text, and keeps browsers from breaking a line within "1.5 s", "node-1" or "--flag". A word
// that is longer than the line breaks between the elements of its path. No character is added, so commands can be copied.
func unbroken(text string) template.HTML {
	return template.HTML(inseparable.ReplaceAllStringFunc(template.HTMLEscapeString(text), keepTogether))
}

// keepTogether marks an escaped word for the style sheet.
func keepTogether(word string) string {
	if len(word) <= maxUnbroken {
		return `<span class="whole">` + word + `</span>`
	}
	return `<span class="block">` + pathElement.ReplaceAllString(word, `<span class="block">$0</span>`) + `</span>`
}

// formatRemedy shows commands within a sentence, which are between backquotes, as commands.
func formatRemedy(text string) (html template.HTML) {
	for i, part := range strings.Split(text, "`") {
		if isCommand := i%2 == 1; isCommand {
			html += `<code class="inline">` + unbroken(part) + `</code>`
		} else {
			html += unbroken(part)
		}
	}
	return html
}

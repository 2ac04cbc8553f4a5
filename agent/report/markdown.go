package report

import (
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
)

var (
	// plainWord matches a word or a number that means nothing in Markdown, and of which GitHub makes no link or mention.
	plainWord = lazy.MustCompile(`^([A-Za-z]+('[a-z]+)?|\d{1,6}(\.\d{1,3})?|\d\d:\d\d|\d{4}-\d\d-\d\d|%)$`)
	// punctuated matches a word apart from the punctuation of the sentence around it.
	punctuated = lazy.MustCompile(`^(\(?)(.+?)(\)?[,;:.]?)$`)
)

// markdownText returns a sentence from a node as Markdown that is only text: all but plain words are code. Backslashes
// would not do, because GitHub finds mentions and links after it has removed them. The result must not begin a line,
// or be in a table.
func markdownText(foreign string) string {
	words := strings.Fields(text.Clip(foreign, maxEventText))
	for i, word := range words {
		parts := punctuated.FindStringSubmatch(word)
		if !plainWord.MatchString(parts[2]) {
			words[i] = parts[1] + markdownCode(parts[2]) + parts[3]
		}
	}
	return strings.Join(words, " ")
}

// markdownCode returns a text as one code span, in one line.
func markdownCode(foreign string) string {
	content := text.Clip(foreign, maxEventText)
	if content == "" {
		return ""
	}
	delimiter := "`"
	for strings.Contains(content, delimiter) {
		delimiter += "`"
	}
	if delimiter != "`" {
		content = " " + content + " " // Markdown removes these spaces
	}
	return delimiter + content + delimiter
}

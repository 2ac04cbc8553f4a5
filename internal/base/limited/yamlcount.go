package limited

import (
	"bytes"
	"strings"
)

// countYAMLValues counts the entries of lists and maps in the first document, and its comments, without allocating.
// Each is at most three nodes of the parser. Texts count once, however long they are and whatever they contain.
func countYAMLValues(content []byte) int {
	content = bytes.TrimPrefix(content, []byte("\uFEFF"))
	if hasUnusualLines(content) {
		count := 0
		for _, indicator := range []byte("[{,-?:#") {
			count += bytes.Count(content, []byte{indicator})
		}
		return count
	}
	c := yamlCounter{text: content, owner: -1, key: -1}
	for c.at < len(content) {
		c.readToken()
	}
	return c.values + c.comments
}

// hasUnusualLines reports whether the parser may see other lines or characters than yamlCounter does.
func hasUnusualLines(content []byte) bool {
	for _, unusual := range []string{"\u0085", "\u2028", "\u2029", "\uFEFF", "\x00"} {
		if bytes.Contains(content, []byte(unusual)) {
			return true
		}
	}
	return bytes.Count(content, []byte("\r")) != bytes.Count(content, []byte("\r\n"))
}

// yamlCounter knows as much of YAML as is needed to tell where a text ends.
type yamlCounter struct {
	text      []byte
	at        int
	lineStart int
	depth     int // of brackets and braces
	owner     int // column of the last key or dash; the lines of its text are indented further
	key       int // column at which a key may have begun on this line; -1: none

	values, comments int
	afterComment     int // where the line after the last comment begins
}

func (c *yamlCounter) readToken() {
	char := c.text[c.at]
	column := c.at - c.lineStart
	standsAlone := c.isBlank(c.at + 1)
	marksPair := char == '?' || char == ':'
	needsNoSpace := c.depth > 0 // as in {"a":1}
	switch {
	case c.isBlank(c.at):
		c.advance()
	case char == '#':
		if c.lineStart == 0 || c.lineStart != c.afterComment {
			c.comments++
		}
		c.skipLine()
		c.afterComment = c.at + 1
	case char == '%' && column == 0:
		c.skipLine()
	case c.isDocumentMark():
		c.at += len("---")
		if c.values > 0 {
			c.at = len(c.text)
		}
	case char == '-' && standsAlone, marksPair && standsAlone, marksPair && needsNoSpace, char == ',':
		c.beginEntry(char, column)
	default:
		if c.key < 0 {
			c.key = column
		}
		c.readValue(char)
	}
}

func (c *yamlCounter) beginEntry(indicator byte, column int) {
	c.values++
	c.at++
	if c.depth > 0 {
		return
	}
	c.owner = column
	if indicator == ':' && c.key >= 0 {
		c.owner = c.key
	}
	c.key = -1
}

func (c *yamlCounter) readValue(first byte) {
	c.at++
	switch first {
	case '[', '{':
		c.values++
		c.depth++
	case ']', '}':
		c.depth = max(c.depth-1, 0)
	case '"', '\'':
		c.skipQuoted(first)
	case '|', '>':
		c.skipLine()
		for c.at < len(c.text) && c.goesOnInNextLine() {
			c.skipLine()
		}
	case '&', '*':
		for c.at < len(c.text) && isAnchorCharacter(c.text[c.at]) {
			c.at++
		}
	case '!':
		for !c.isBlank(c.at) {
			c.at++
		}
	default:
		c.skipPlain()
	}
}

func (c *yamlCounter) skipQuoted(quote byte) {
	for c.at < len(c.text) && c.text[c.at] != quote {
		if quote == '"' && c.text[c.at] == '\\' && c.at+1 < len(c.text) {
			c.at++
		}
		c.advance()
	}
	c.at++
}

func (c *yamlCounter) skipPlain() {
	for c.at < len(c.text) {
		char := c.text[c.at]
		endsKey := char == ':' && c.isBlank(c.at+1)
		beginsComment := char == '#' && c.isBlank(c.at-1)
		endsEntry := c.depth > 0 && strings.IndexByte(",?[]{}", char) >= 0
		switch {
		case endsKey, beginsComment, endsEntry, c.isDocumentMark():
			return
		case char != '\n' || c.depth > 0:
			c.advance()
		case !c.goesOnInNextLine():
			return
		}
	}
}

// goesOnInNextLine moves to the next character that is not blank, and reports whether that belongs to the same text.
func (c *yamlCounter) goesOnInNextLine() bool {
	for c.at < len(c.text) && c.isBlank(c.at) {
		c.advance()
	}
	return c.at-c.lineStart > c.owner
}

func (c *yamlCounter) advance() {
	if c.text[c.at] == '\n' {
		c.lineStart = c.at + 1
		c.key = -1
	}
	c.at++
}

func (c *yamlCounter) skipLine() {
	for c.at < len(c.text) && c.text[c.at] != '\n' {
		c.at++
	}
}

func (c *yamlCounter) isBlank(at int) bool {
	return at >= len(c.text) || c.text[at] == ' ' || c.text[at] == '\n' || c.text[at] == '\t' || c.text[at] == '\r'
}

func (c *yamlCounter) isDocumentMark() bool {
	return c.at == c.lineStart && bytes.HasPrefix(c.text[c.at:], []byte("---")) && c.isBlank(c.at+len("---"))
}

func isAnchorCharacter(char byte) bool {
	isLetter := 'a' <= char && char <= 'z' || 'A' <= char && char <= 'Z'
	isDigit := '0' <= char && char <= '9'
	return isLetter || isDigit || char == '_' || char == '-'
}

package screen

import (
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
)

// Wrap breaks a line between words where it is too long for the screen. The lines that follow begin with indent.
func (s Screen) Wrap(line, indent string) string {
	return strings.Join(wrap(line, indent, s.Width), "\n")
}

// WrapAt breaks a text that begins at a column. The lines that follow begin there, too.
func (s Screen) WrapAt(text string, column int) string {
	limit := s.Width
	if limit > 0 {
		limit = max(minColumn, limit-column)
	}
	return strings.Join(wrap(text, "", limit), "\n"+strings.Repeat(" ", column))
}

// wrap returns line in parts that have at most so many columns, if its words are not longer. With a limit of 0 it
// returns the whole line.
func wrap(line, indent string, limit int) []string {
	if limit <= 0 || width(line) <= limit {
		return []string{line}
	}
	var lines []string
	current := indentOf(line)
	isEmpty := true
	for _, word := range splitWords(line) {
		for _, part := range splitPath(word, limit-len(indent)) {
			switch {
			case isEmpty:
				current += part
			case width(current)+1+width(part) <= limit:
				current += " " + part
			default:
				lines = append(lines, current)
				current = indent + part
			}
			isEmpty = false
		}
	}
	return append(lines, current)
}

// indentOf returns the spaces with which a line begins.
func indentOf(line string) string { return line[:len(line)-len(strings.TrimLeft(line, " "))] }

var numberWithUnit = lazy.MustCompile(`(\d) (%|[a-zA-Z]{1,3}\b)`)

// splitWords splits a line at its spaces, except for those between a number and its unit.
func splitWords(line string) []string {
	const noBreak = "\u00a0"
	words := strings.FieldsFunc(numberWithUnit.ReplaceAllString(line, "$1"+noBreak+"$2"), func(r rune) bool { return r == ' ' })
	for i := range words {
		words[i] = strings.ReplaceAll(words[i], noBreak, " ")
	}
	return words
}

// splitPath breaks a path or URL that is longer than a line behind one of its slashes.
func splitPath(word string, limit int) (parts []string) {
	for limit > 0 && width(word) > limit {
		slash := strings.LastIndexByte(word[:min(limit, len(word))], '/')
		if slash <= 0 {
			break
		}
		parts = append(parts, word[:slash+1])
		word = word[slash+1:]
	}
	return append(parts, word)
}

// WrapCommand breaks a shell command between its words where it is too long for the screen. It can still be copied
// and run: each line but the last ends with a backslash.
func (s Screen) WrapCommand(command, indent string) string {
	const continued = " \\"
	current := indent
	var lines []string
	for i, word := range splitCommand(command) {
		switch {
		case i == 0:
			current += word
		case s.Width <= 0 || width(current)+1+width(word)+len(continued) <= s.Width:
			current += " " + word
		case strings.HasPrefix(word, "#"):
			comment := s.Wrap(indent+"  "+word, indent+"  # ")
			return strings.Join(append(lines, strings.TrimRight(current, " "), comment), "\n")
		default:
			lines = append(lines, current+continued)
			current = indent + "  " + word
		}
	}
	return strings.Join(append(lines, current), "\n")
}

// splitCommand splits a shell command at its spaces, except for those in quotation marks and comments.
func splitCommand(command string) []string {
	var words []string
	start := 0
	var quote rune // the mark that ends the current quotation; 0 outside
	isEscaped := false
	for i, r := range command {
		switch {
		case isEscaped:
			isEscaped = false
		case r == '\\' && quote != '\'':
			isEscaped = true
		case quote != 0:
			if r == quote {
				quote = 0
			}
		case r == '\'' || r == '"':
			quote = r
		case r == ' ':
			words = append(words, command[start:i])
			start = i + 1
		case r == '#' && i == start:
			return append(words, command[start:])
		}
	}
	return append(words, command[start:])
}

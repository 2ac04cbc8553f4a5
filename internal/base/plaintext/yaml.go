package plaintext

import (
	"bytes"

	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
	"github.com/grapevine-mesh/grapevine/internal/base/limited"
)

// ReadYAML returns the text of a configuration file that is small enough to parse.
func ReadYAML(file string) ([]byte, error) {
	content, err := ReadFile(file, limited.SettingsFile)
	if err != nil {
		return nil, err
	}
	return content, limited.CheckYAMLText(content)
}

// yamlMistakes come from editors and from pasted text. The errors of the YAML library do not name them.
var yamlMistakes = []struct {
	pattern *lazy.Regexp
	reason  string
}{
	{lazy.MustCompile("(?m)^```"), "``` belongs to Markdown: delete this line"},
	{lazy.MustCompile(`(?m)^ *\t`), "a tab: YAML is indented with spaces"},
	{lazy.MustCompile(`(?m)(^ *|:)\x{A0}`), "a non-breaking space: replace it with a normal one"},
}

// FindYAMLMistake returns the probable reason of a syntax error. The line is 0 if it finds none.
func FindYAMLMistake(content []byte) (line int, reason string) {
	for _, mistake := range yamlMistakes {
		if match := mistake.pattern.FindIndex(content); match != nil {
			return LineAt(content, match[0]), mistake.reason
		}
	}
	return 0, ""
}

// LineAt returns the number of the line that contains a byte.
func LineAt(content []byte, offset int) int { return 1 + bytes.Count(content[:offset], []byte("\n")) }

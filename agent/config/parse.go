package config

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"

	"github.com/grapevine-mesh/grapevine/internal/base/limited"
	"github.com/grapevine-mesh/grapevine/internal/base/plaintext"
)

func readFile(name string) ([]byte, error) {
	text, err := plaintext.ReadYAML(name)
	// Text from web pages and word processors has non-breaking spaces, which YAML does not take for spaces.
	return bytes.ReplaceAll(text, []byte("\u00A0"), []byte(" ")), err
}

// parse returns the content of the only document. It returns nil if the file is empty, or if there is a
// mistake.
func (d *decoder) parse(text []byte) *yaml.Node {
	for i, line := range bytes.Split(text, []byte("\n")) {
		if !utf8.Valid(line) {
			d.addMistake(i+1, "not UTF-8")
			return nil
		}
	}
	documents := yaml.NewDecoder(bytes.NewReader(text))
	var first, second yaml.Node
	err := documents.Decode(&first)
	if errors.Is(err, io.EOF) {
		return nil
	}
	if err != nil {
		d.addSyntaxError(text, err)
		return nil
	}
	if err := limited.CheckYAML(&first); err != nil {
		d.addMistake(first.Line, "%v", err)
		return nil
	}
	err = documents.Decode(&second)
	switch {
	case errors.Is(err, io.EOF):
		return first.Content[0]
	case err == nil:
		d.addMistake(second.Line, "a second document: only one is allowed")
	default:
		d.addSyntaxError(text, err)
	}
	return nil
}

// addSyntaxError reports an error of the YAML library, or its probable reason.
func (d *decoder) addSyntaxError(text []byte, err error) {
	if line, reason := plaintext.FindYAMLMistake(text); line > 0 {
		d.addMistake(line, "%s", reason)
		return
	}
	line := 1
	reason := strings.TrimPrefix(err.Error(), "yaml: ")
	if n, _ := fmt.Sscanf(reason, "line %d:", &line); n == 1 { // the library has the line only in its text
		_, reason, _ = strings.Cut(reason, ": ")
	}
	d.addMistake(line, "not YAML: %s", reason)
}

package inventory

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"
	"unicode"

	"go.yaml.in/yaml/v3"

	"github.com/grapevine-mesh/grapevine/internal/base/limited"
	"github.com/grapevine-mesh/grapevine/internal/view/change"
)

// configItem returns the item of a configuration file. Comments and white space do not count for its digest.
func configItem(key change.Key, content string) item {
	file := item{Digest: digest(content), Summary: "edited"}
	values := parsed{}
	var err error
	switch {
	case isTree(key, content):
		var document *yaml.Node
		if document, err = parseTree(content); err != nil {
			break
		}
		values.addTree("", document)
		if !strings.Contains(strings.TrimSpace(content), "\n---") { // only the first document is parsed
			file.Digest = treeDigest(document)
		}
	case len(content) > maxText:
		err = limited.ErrTooComplex
	default:
		lines := withoutComments(key.Name, content)
		file.Digest = digest(withoutSpacing(key.Name, lines))
		values.addLines(key.Name, lines)
	}
	file.Large = errors.Is(err, limited.ErrTooComplex) || len(values) > maxSettings
	file.Invalid = err != nil && !file.Large
	if err == nil && !file.Large {
		file.Settings = values.settings()
	}
	return file
}

// isTree reports whether a file is YAML or JSON.
func isTree(key change.Key, content string) bool {
	switch key.Kind {
	case change.Manifest, change.NetworkFile:
		return true
	case change.KubeletFile:
		if strings.Contains(content, "KubeletConfiguration") { // a drop-in
			return true
		}
	case change.ConfigMap:
		if strings.HasPrefix(content, "apiVersion:") || strings.Contains(content, "\napiVersion:") {
			return true
		}
	}
	return slices.Contains([]string{".yaml", ".yml", ".json"}, path.Ext(key.Name))
}

func parseTree(content string) (*yaml.Node, error) {
	if strings.HasPrefix(strings.TrimSpace(content), "{") {
		content = strings.ReplaceAll(content, "\t", " ") // JSON may be indented with tabs, and YAML may not
	}
	var document yaml.Node
	_, err := limited.SettingsValues.Decode([]byte(content), &document)
	return &document, err
}

func treeDigest(document *yaml.Node) string {
	sum := sha256.New()
	writeTree(sum, document)
	return hex.EncodeToString(sum.Sum(nil)[:8])
}

// writeTree writes the values of a tree with their types, so that 1 differs from "1".
func writeTree(w io.Writer, node *yaml.Node) {
	_, _ = fmt.Fprintf(w, "%s %q %q %d\n", node.ShortTag(), node.Anchor, node.Value, len(node.Content))
	for _, child := range node.Content {
		writeTree(w, child)
	}
}

func isTOML(name string) bool { return strings.Contains(path.Base(name), ".toml") }

// withoutComments returns the lines of a text that have an effect.
func withoutComments(name, content string) string {
	// In a unit or an environment file, a # after the beginning of a line is a part of the value.
	hasTrailingComments := isTOML(name) || slices.Contains([]string{"hosts", "Corefile", "haproxy.cfg"}, path.Base(name))
	var kept strings.Builder
	for line := range strings.Lines(content) {
		if hasTrailingComments {
			line = cutComment(line)
		}
		line = strings.TrimSpace(line)
		isSemicolonComment := !hasTrailingComments && strings.HasPrefix(line, ";")
		isComment := strings.HasPrefix(line, "#") || isSemicolonComment
		if line != "" && !isComment {
			kept.WriteString(line + "\n")
		}
	}
	return kept.String()
}

func cutComment(line string) string {
	var q quoting
	for i, r := range line {
		if !q.isQuoted(r) && r == '#' {
			return line[:i]
		}
	}
	return line
}

// withoutSpacing leaves one space between words, and none in TOML. Quoted texts stay as they are.
func withoutSpacing(name, lines string) string {
	var q quoting
	needsNone := isTOML(name)
	followsSpace := false
	return strings.Map(func(r rune) rune {
		isSpace := !q.isQuoted(r) && r != '\n' && unicode.IsSpace(r)
		isNeedless := needsNone || followsSpace
		followsSpace = isSpace
		switch {
		case !isSpace:
			return r
		case isNeedless:
			return -1
		}
		return ' '
	}, lines)
}

// quoting follows the quotes of a text. They end with their line at the latest.
type quoting struct {
	open      rune // 0: none
	isEscaped bool
}

// isQuoted is called with each character in turn.
func (q *quoting) isQuoted(r rune) bool {
	isQuote := r == '"' || r == '\''
	switch {
	case r == '\n':
		*q = quoting{}
	case q.isEscaped:
		q.isEscaped = false
		return true
	case r == '\\':
		q.isEscaped = true
	case r == q.open:
		q.open = 0
	case isQuote && q.open == 0:
		q.open = r
	}
	return q.open != 0
}

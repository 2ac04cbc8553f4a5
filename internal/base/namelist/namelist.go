// Package namelist reads lists as people write them: with commas, semicolons, spaces, several lines and comments.
package namelist

import (
	"strings"
	"unicode"

	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
	"github.com/grapevine-mesh/grapevine/internal/base/plaintext"
)

var (
	comment = lazy.MustCompile(`(^|\s)#.*`)
	// nodeKind is what kubectl prints and accepts before the name of a node.
	nodeKind = lazy.MustCompile(`(?i)^(nodes?|no)/`)
)

// Split returns the names in a list.
func Split(list string) []string { return strings.FieldsFunc(WithoutComments(list), IsSeparator) }

// SplitNodes returns the nodes in a list, which may be the output of kubectl get nodes -o name.
func SplitNodes(list string) []string {
	nodes := Split(list)
	for i, node := range nodes {
		nodes[i] = nodeKind.ReplaceAllString(node, "")
	}
	return nodes
}

// WithoutComments returns the text of a list with Unix line endings. Its lines keep their numbers.
func WithoutComments(list string) string {
	return comment.ReplaceAllString(string(plaintext.Decode([]byte(list))), "$1")
}

// IsSeparator reports whether a character separates the entries of a list.
func IsSeparator(r rune) bool { return r == ',' || r == ';' || unicode.IsSpace(r) }

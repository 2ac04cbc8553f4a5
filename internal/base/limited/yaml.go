package limited

import (
	"bytes"
	"fmt"

	"go.yaml.in/yaml/v3"

	"github.com/grapevine-mesh/grapevine/internal/base/text"
)

// Limits of a YAML document in which each alias is replaced by its value.
const (
	maxYAMLNodes = 100_000
	maxYAMLText  = 4 << 20 // bytes
)

// CheckYAMLText returns an error if parsing a text would take too much memory: hundreds of bytes for each value. It
// estimates the number of values from their separators.
func CheckYAMLText(content []byte) error {
	values := 0
	for _, separator := range []string{",", "[", "{", "- ", "\n"} {
		values += bytes.Count(content, []byte(separator))
	}
	if values > maxYAMLNodes {
		return fmt.Errorf("too large: the limit is %d lines and values", maxYAMLNodes)
	}
	return nil
}

// CheckYAML returns an error if decoding a document would take too much memory. With aliases, a few kilobytes can
// stand for millions of values.
func CheckYAML(root *yaml.Node) error {
	nodes := []*yaml.Node{root}
	size := 0
	for i := 0; i < len(nodes); i++ {
		node := nodes[i]
		if node.Kind == yaml.AliasNode {
			node = node.Alias
		}
		nodes = append(nodes, node.Content...)
		size += len(node.Value)
		if len(nodes) > maxYAMLNodes || size > maxYAMLText {
			return fmt.Errorf("too large: with aliases expanded, the limit is %d keys and values, and %s", maxYAMLNodes, text.Size(maxYAMLText))
		}
	}
	return nil
}

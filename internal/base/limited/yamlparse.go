package limited

import (
	"errors"
	"fmt"
	"sync"

	"go.yaml.in/yaml/v3"
)

// Values is a limit on the entries of all lists and maps in a document of YAML or JSON. Parsers need hundreds of bytes
// for each, so the size of a file says little.
type Values int

const (
	// SettingsValues is for the configuration of a program, which has a few hundred.
	SettingsValues Values = 5000
	// ObjectValues is for manifests and kubeconfigs: a pod with 10,000 variables, or 2,500 clusters with their users.
	ObjectValues Values = 32_000

	// maxAliasText is how many bytes aliases may add to a document.
	maxAliasText = 1 << 20
	// maxRepeatedKeys limits the pairs of equal keys in a document. The decoder writes an error for each.
	maxRepeatedKeys = 1000
)

// ErrTooComplex is in errors about documents that would take too much memory.
var ErrTooComplex = errors.New("too large to parse")

// parsing lets one document be parsed at a time, because many checks read the same files at the same moment.
var parsing sync.Mutex

// Decode is like yaml.Unmarshal. It also returns the number of nodes, with aliases expanded.
func (limit Values) Decode(content []byte, into any) (nodes int, err error) {
	parsing.Lock()
	defer parsing.Unlock()
	root, nodes, err := limit.parse(content)
	if err != nil || root.IsZero() {
		return 0, err
	}
	return nodes, root.Decode(into)
}

// Guard calls another parser, unless the document is beyond the limit.
func (limit Values) Guard(content []byte, parse func() error) error {
	parsing.Lock()
	defer parsing.Unlock()
	if _, _, err := limit.parse(content); errors.Is(err, ErrTooComplex) {
		return err
	}
	return parse()
}

func (limit Values) parse(content []byte) (root *yaml.Node, nodes int, err error) {
	if countYAMLValues(content) > int(limit) {
		return nil, 0, fmt.Errorf("%w: it has more than %d values", ErrTooComplex, limit)
	}
	root = &yaml.Node{}
	if err := yaml.Unmarshal(content, root); err != nil {
		return nil, 0, err
	}
	e := expansion{maxNodes: 3 * int(limit), textLeft: len(content) + maxAliasText}
	if !e.add(root) {
		return nil, 0, fmt.Errorf("%w: it has too many aliases or repeated keys", ErrTooComplex)
	}
	return root, e.nodes, nil
}

// expansion measures a document in which each alias is replaced by its value.
type expansion struct {
	nodes, maxNodes int
	textLeft        int
	repeatedKeys    int
	open            map[*yaml.Node]bool // the aliases that are being expanded
}

// add reports whether the document is still within the limits.
func (e *expansion) add(node *yaml.Node) bool {
	if node.Kind == yaml.AliasNode {
		return e.addAlias(node)
	}
	e.nodes++
	e.textLeft -= len(node.Value)
	if node.Kind == yaml.MappingNode {
		seen := map[string]int{}
		for i := 0; i < len(node.Content); i += 2 {
			e.repeatedKeys += seen[node.Content[i].Value]
			seen[node.Content[i].Value]++
		}
	}
	if e.nodes > e.maxNodes || e.textLeft < 0 || e.repeatedKeys > maxRepeatedKeys {
		return false
	}
	for _, child := range node.Content {
		if !e.add(child) {
			return false
		}
	}
	return true
}

func (e *expansion) addAlias(alias *yaml.Node) bool {
	if e.open[alias] { // it contains itself
		return false
	}
	if e.open == nil {
		e.open = map[*yaml.Node]bool{}
	}
	e.open[alias] = true
	defer delete(e.open, alias)
	return e.add(alias.Alias)
}

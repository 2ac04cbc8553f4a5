package change

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

// Difference is a thing that is not the same on all nodes that have it.
type Difference struct {
	Key
	Variants []Variant `json:"variants"` // the most common first
}

// Variant is one value of a Difference.
type Variant struct {
	Value string   `json:"value"` // a checksum for a file
	Nodes []string `json:"nodes"` // the nodes that have it
}

// holding is the value that a node has of a thing.
type holding struct {
	node  *clusterview.Node
	value string
}

// Differences compares nodes. One that does not report a thing does not count for it.
func Differences(nodes []clusterview.Node) []Difference {
	all := map[string][]holding{} // by subject
	for i := range nodes {
		for _, f := range nodes[i].LastFacts(health.Setup) {
			all[f.Subject] = append(all[f.Subject], holding{&nodes[i], f.Value})
		}
	}
	differences := []Difference{}
	for _, subject := range slices.Sorted(maps.Keys(all)) {
		byValue := map[string][]string{}
		for _, h := range differing(subject, all[subject]) {
			byValue[h.value] = append(byValue[h.value], h.node.Name)
		}
		if len(byValue) == 0 {
			continue
		}
		d := Difference{Key: ParseKey(text.Clip(subject, maxText))}
		for value, names := range byValue {
			slices.Sort(names)
			d.Variants = append(d.Variants, Variant{text.Clip(value, maxText), names})
		}
		slices.SortFunc(d.Variants, func(a, b Variant) int {
			return cmp.Or(len(b.Nodes)-len(a.Nodes), cmp.Compare(a.Value, b.Value))
		})
		differences = append(differences, d)
	}
	return differences
}

// differing returns the holdings of a thing, without those of nodes that agree with all their peers.
func differing(subject string, all []holding) (found []holding) {
	if areEqual(all) {
		return nil
	}
	for _, peers := range peerGroups(ParseKey(subject), all) {
		if areEqual(peers) {
			continue
		}
		if peers = byContent(subject, peers); !areEqual(peers) {
			found = append(found, peers...)
		}
	}
	return found
}

func areEqual(all []holding) bool {
	return !slices.ContainsFunc(all, func(h holding) bool { return h.value != all[0].value })
}

// peerGroups separates servers and workers for the files that a program such as k3s writes by the role of its node.
func peerGroups(key Key, all []holding) [][]holding {
	if !path.IsAbs(key.Name) {
		return [][]holding{all}
	}
	var servers, others []holding
	for _, h := range all {
		installation := h.node.Installation()
		dataDir := installation.Distro().DataDir
		if installation.Server && dataDir != "" && strings.HasPrefix(key.Name, dataDir+"/") {
			servers = append(servers, h)
		} else {
			others = append(others, h)
		}
	}
	return [][]holding{servers, others}
}

// byContent returns the checksums that leave out what is a node's own, if all nodes have one. Version 0.3.0 has none.
func byContent(subject string, all []holding) (contents []holding) {
	for _, h := range all {
		content := h.node.LastFacts(health.Content).About(subject).Value
		if content == "" {
			return all
		}
		contents = append(contents, holding{h.node, content})
	}
	return contents
}

// ContentsElsewhere returns the checksums that the other nodes have shared for a file.
func ContentsElsewhere(v clusterview.View, subject string) (checksums []string) {
	for i := range v.Nodes {
		n := &v.Nodes[i]
		if content := n.LastFacts(health.Content).About(subject).Value; content != "" && n.Name != v.Self {
			checksums = append(checksums, content)
		}
	}
	return checksums
}

// Oddity is a value that all failing nodes have, and no healthy one.
type Oddity struct {
	Key
	Value   string `json:"value"`   // on the failing nodes
	Usual   string `json:"usual"`   // the most common value on the healthy nodes
	Failing int    `json:"failing"` // the number of failing nodes
	Healthy int    `json:"healthy"` // the number of healthy nodes that were compared
}

// maxChance is how often nodes that fail at random may seem to have something in common.
const maxChance = 0.05

// Oddities returns what sets the failing nodes apart, of the things that matter. Both lists are sorted by name.
func Oddities(failing, healthy []clusterview.Node, matters func(Key) bool) (found []Oddity) {
	if len(failing) == 0 || !hasOwnValue(&failing[0], healthy, matters) {
		return nil
	}
	isNamed := func(name string, n clusterview.Node) bool { return n.Name == name }
	lookalikes := map[string]bool{} // sets of as many nodes that would have stood out just as well
	for _, d := range Differences(slices.Concat(failing, healthy)) {
		isIndividual := len(d.Variants[0].Nodes) == 1 // such as a file with the address of its node
		if isIndividual || !matters(d.Key) {
			continue
		}
		for i, v := range d.Variants {
			if len(v.Nodes) == len(failing) {
				lookalikes[strings.Join(v.Nodes, " ")] = true
			}
			if slices.EqualFunc(v.Nodes, failing, isNamed) {
				found = append(found, d.oddity(i))
			}
		}
	}
	return slices.DeleteFunc(found, func(o Oddity) bool {
		return float64(len(lookalikes))/combinations(o.Failing+o.Healthy, o.Failing) > maxChance
	})
}

// hasOwnValue reports whether a node has a value that none of the others has. It mostly saves comparing all nodes.
func hasOwnValue(n *clusterview.Node, others []clusterview.Node, matters func(Key) bool) bool {
	for _, f := range n.LastFacts(health.Setup) {
		hasSame := func(other clusterview.Node) bool { return slices.Contains(other.LastFacts(health.Setup), f) }
		if matters(ParseKey(f.Subject)) && !slices.ContainsFunc(others, hasSame) {
			return len(others) > 0
		}
	}
	return false
}

func (d *Difference) oddity(variant int) Oddity {
	o := Oddity{Key: d.Key, Value: d.Variants[variant].Value, Failing: len(d.Variants[variant].Nodes)}
	for i, v := range d.Variants {
		if i != variant {
			o.Usual = cmp.Or(o.Usual, v.Value)
			o.Healthy += len(v.Nodes)
		}
	}
	return o
}

// combinations is the number of ways to choose k of n things.
func combinations(n, k int) float64 {
	ways := 1.0
	for i := range min(k, n-k) {
		ways = ways * float64(n-i) / float64(i+1)
	}
	return ways
}

// Listed returns the variants for people, with the rarest ones as one.
func (d Difference) Listed() []Variant {
	const most = 5
	if len(d.Variants) <= most+1 {
		return d.Variants
	}
	rest := Variant{Value: "other values"}
	for _, v := range d.Variants[most:] {
		rest.Nodes = append(rest.Nodes, v.Nodes...)
	}
	return append(d.Variants[:most:most], rest)
}

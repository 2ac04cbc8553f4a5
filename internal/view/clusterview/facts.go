package clusterview

import (
	"cmp"
	"iter"
	"slices"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/distro"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// LastFacts returns the facts of that name which the node has last reported, even if it is down.
func (n *Node) LastFacts(name health.FactName) health.Facts {
	return cmp.Or(n.Snapshot, n.Last).FactsOf(name)
}

// Installation returns how Kubernetes was installed on the node, or the zero value if that is not known.
func (n *Node) Installation() distro.Installation {
	facts := n.LastFacts(health.Installation)
	return distro.ParseInstallation(func(property string) string { return facts.About(property).Value })
}

// KubernetesName returns the name of its Node object. It is empty if that is not known.
func (n *Node) KubernetesName() string { return n.LastFacts(health.KubernetesNode).About("").Value }

// Checks returns the checks that have results, also those that are OK. It is empty if they are not known.
func (n *Node) Checks() []string { return slices.Collect(n.checks()) }

// Runs reports whether a check has results on the node.
func (n *Node) Runs(check string) bool {
	for name := range n.checks() {
		if name == check {
			return true
		}
	}
	return false
}

func (n *Node) checks() iter.Seq[string] {
	return strings.FieldsSeq(n.LastFacts(health.Checks).About("").Value)
}

package diagnosis

import (
	"slices"

	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// failure is a thing that is wrong in one way, on any node.
type failure struct {
	id     string
	form   fault.Form
	status health.Status
	shared bool // it is about an address that stands for other nodes
}

func (p *problem) failure() failure { return failure{p.id, p.Form, p.Status, p.standsForOthers} }

// isCoincidence rejects a fault of one node as the cause of what also fails without it. For a critical suspect it takes
// three nodes with the effect. For a warning it takes two: a port that flaps does not explain a pod whose replica on
// another node crashes, too.
func isCoincidence(c *clusterState, l link) bool {
	isOfEtcd := l.effect.fault.RunsOn == fault.EtcdNodes
	if isOfEtcd && c.isBetweenMembers(l.suspect) {
		return false // it concerns all members
	}
	isAlone := len(c.sites[l.suspect.fault.Name]) == 1
	isLocal := l.suspect.site == l.effect.site && l.via.role.kind != breaksFault
	isOnSeveral := len(c.sites[l.effect.fault.Name]) == severalNodes
	if isLocal && isAlone && isOnSeveral && l.suspect.fault.Level < fault.Cluster {
		return true
	}
	isUsedEverywhere := l.via.anyNode && !l.via.guess
	mayReachOthers := isOfEtcd || isUsedEverywhere
	return l.suspect.Status == health.Warning && !mayReachOthers && !l.isStated() && c.failsWithout(l.effect, l.suspect)
}

// failsWithout reports whether the same thing fails in the same way elsewhere, and no such node has the suspect's fault.
func (c *clusterState) failsWithout(effect, suspect *problem) bool {
	hasFault := func(node string) bool { return len(c.suspectsOn(node, role{fault: suspect.fault.Name})) > 0 }
	failsElsewhere := false
	for _, other := range c.alike[effect.failure()] {
		if haveCommon(other.nodes, suspect.nodes) {
			continue
		}
		if slices.ContainsFunc(other.nodes, hasFault) {
			return false
		}
		failsElsewhere = true
	}
	return failsElsewhere
}

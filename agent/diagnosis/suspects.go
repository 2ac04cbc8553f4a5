package diagnosis

import (
	"maps"
	"slices"

	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// enoughNodes prove that a service is broken, however large the cluster is.
const enoughNodes = 10

// addSuspect lists p as what it is, and as what it breaks or, if that is not known, by its level.
func (c *clusterState) addSuspect(p *problem) {
	if p.Status == health.Unknown || p.original != nil {
		return // neither proof nor cause
	}
	name := p.fault.Name
	// What many nodes check is broken for all only if many say so.
	mentions := c.mentions[mention{name, p.Subject}]
	everywhere := !p.fault.Shared || c.areMany(mentions) || mentions >= enoughNodes
	c.listSuspect(p, role{fault: name}, everywhere)
	for _, broken := range p.Breaks {
		c.listSuspect(p, role{kind: breaksFault, fault: broken}, everywhere)
	}
	if len(p.Breaks) == 0 {
		c.listSuspect(p, role{kind: isOnLevel, level: p.fault.Level}, c.isWidespread(name))
	}
	if alike := c.alike[p.failure()]; len(alike) < maxSuspects {
		c.alike[p.failure()] = append(alike, p)
	}
	if c.isBetweenMembers(p) && len(c.betweenMembers) < maxSuspects {
		c.betweenMembers = append(c.betweenMembers, p)
	}
	if !p.harmless && p.Start().Before(c.firstHarm) {
		c.firstHarm = p.Start()
	}
	if !p.harmless && p.Status == health.Critical && p.Start().Before(c.firstCritical) {
		c.firstCritical = p.Start()
	}
}

func (c *clusterState) listSuspect(p *problem, r role, everywhere bool) {
	if c.suspects[r] == nil {
		c.suspects[r] = problemsByNode{}
	}
	for _, node := range c.harmedNodes(p) {
		c.suspects[r].add(node, p)
	}
	if everywhere && !p.nodeAway { // a node that is away harms only what was on it
		c.suspects[r].add(anyNode, p)
	}
}

// harmedNodes returns where p does harm. A fault of the whole cluster does that on the nodes on which it blames itself, such
// as those that lack a pod of kube-proxy, and on any node if it names none in that blame.
func (c *clusterState) harmedNodes(p *problem) []string {
	switch {
	case !p.fault.ClusterWide:
		return []string{p.site}
	case slices.Contains(p.Blames, fault.Suspect{Fault: p.fault.Name}):
		return slices.Collect(maps.Keys(c.listed))
	}
	return c.blamedNodes(p, p.fault.Name)
}

func (byNode problemsByNode) add(node string, p *problem) {
	if len(byNode[node]) < maxSuspects {
		byNode[node] = append(byNode[node], p)
	}
}

// isBetweenMembers reports whether p is about the connection between two nodes whose members of etcd have problems.
func (c *clusterState) isBetweenMembers(p *problem) bool {
	missesOne := p.missesMembers() && p.Status == health.Warning
	isConnection := p.fault.Level == fault.Network || missesOne
	return isConnection && len(p.nodes) > 1 && slices.Contains(c.etcdNodes, p.nodes[0]) && slices.Contains(c.etcdNodes, p.nodes[1])
}

// areMany reports whether so many nodes are a third of all.
func (c *clusterState) areMany(nodes int) bool { return 3*nodes >= c.up }

// isWidespread reports whether many nodes, and more than one, report a fault.
func (c *clusterState) isWidespread(name fault.Name) bool {
	return c.reporters[name] > 1 && c.areMany(c.reporters[name])
}

package diagnosis

import (
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// findHungNodes marks the nodes whose kernel answers, but neither their agent nor another program. Both must have
// stopped at about the same time: a DNS server that fails an hour after the agent has a fault of its own.
func findHungNodes(c *clusterState) {
	c.hung = map[string]bool{}
	for _, p := range c.problems {
		for _, node := range p.unansweredNodes() {
			if !c.agentless[node] {
				continue
			}
			sinceLastFrame := p.Start().Sub(c.listed[node].lastSeen(c.now))
			if -shortDelay <= sinceLastFrame && sinceLastFrame <= usualDelay {
				c.hung[node] = true
			}
		}
	}
}

// unansweredNodes returns the other nodes on which p has found a component of the cluster that does not answer.
func (p *problem) unansweredNodes() []string {
	switch {
	case p.Status == health.Unknown, p.fault.Level != fault.Cluster:
		return nil
	case p.Form == fault.Hangs, p.missesMembers():
		return p.nodes[1:]
	}
	return p.involved
}

package diagnosis

import (
	"time"

	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// findHungNodes marks the nodes whose kernel answers, but neither their agent nor another program. Both must have
// stopped at about the same time: a DNS server that fails an hour after the agent has a fault of its own.
func findHungNodes(c *clusterState) {
	c.hung = map[string]bool{}
	for _, p := range c.problems {
		for _, node := range p.unansweredNodes() {
			if c.failed[node] == nil && c.hasLostAgentAt(node, p.Start()) {
				c.hung[node] = true
			}
		}
	}
	for node, failed := range c.failed {
		if failed.Form == fault.KubeletSilent && c.hasLostAgentAt(node, failed.Since) {
			c.hung[node] = true
		}
	}
}

// hasLostAgentAt reports whether the kernel of a node answers, and its agent has stopped at about that moment.
func (c *clusterState) hasLostAgentAt(node string, moment time.Time) bool {
	if !c.agentless[node] {
		return false
	}
	sinceLastFrame := moment.Sub(c.listed[node].lastSeen(c.now))
	return -shortDelay <= sinceLastFrame && sinceLastFrame <= usualDelay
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

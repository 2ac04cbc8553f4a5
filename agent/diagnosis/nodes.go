package diagnosis

import "github.com/grapevine-mesh/grapevine/internal/health"

// judgeNodes gives each node that is up the worst status of what is wrong on it. What it finds wrong on another node
// counts there, and it is not unknown itself because it cannot reach one that is down.
func (c *clusterState) judgeNodes(s *Status) {
	worst := map[string]health.Status{}
	staysUnknown := map[checkOnNode]bool{}
	for _, p := range c.problems {
		if p.fault.ClusterWide {
			for _, node := range c.blamedNodes(p, p.fault.Name) {
				worst[node] = health.Worse(worst[node], p.Status)
			}
			continue
		}
		if !p.reported || c.isUnknownBecauseOfOthers(p) {
			continue
		}
		worst[p.site] = health.Worse(worst[p.site], p.Status)
		if p.Status == health.Unknown {
			staysUnknown[checkOnNode{p.Node, p.Check}] = true
		}
	}
	for i := range s.Nodes {
		n := &s.Nodes[i]
		if !n.Up || n.Reason != "" {
			continue
		}
		n.Status = worst[n.Node]
		for check, status := range n.Checks {
			if status != health.Unknown || staysUnknown[checkOnNode{n.Node, check}] {
				continue
			}
			n.Checks[check] = health.OK
			if len(s.Nodes) > maxNodesWithAllChecks {
				delete(n.Checks, check)
			}
		}
	}
}

type checkOnNode struct{ node, check string }

// isUnknownBecauseOfOthers reports whether a check has no result only because another node is down or does not answer.
func (c *clusterState) isUnknownBecauseOfOthers(p *problem) bool {
	if p.Status != health.Unknown {
		return false
	}
	if p.cause != nil && p.root().site != p.Node {
		return true
	}
	for _, name := range p.accused {
		if n := c.listed[name]; n != nil && !n.Up {
			return true
		}
	}
	return false
}

package diagnosis

import (
	"slices"

	"github.com/grapevine-mesh/grapevine/internal/base/hostaddr"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

// judgeNodesAway drops the nodes that are away unless they explain something. One that has left, and whose own address is still
// silent after the time for a reboot, was shut down. That needs no API server, which may have been on it.
func (c *clusterState) judgeNodesAway() {
	effects := map[*problem][]*problem{}
	for _, p := range c.problems {
		if p.cause != nil && p.cause.nodeAway {
			effects[p.cause] = append(effects[p.cause], p)
		}
	}
	c.problems = slices.DeleteFunc(c.problems, func(p *problem) bool { return p.nodeAway && effects[p] == nil })
	for name, n := range c.engine.nodes {
		n.isMissed = false
		c.engine.nodes[name] = n
	}
	for away, effects := range effects {
		missesIt := func(p *problem) bool {
			isAboutIt := slices.Contains(c.listed[away.Node].Addresses, hostaddr.Host(p.Subject))
			return isAboutIt && p.Status == health.Critical && !p.rulesOutLoss()
		}
		if c.mayBeRebooting(away) || !slices.ContainsFunc(effects, missesIt) {
			continue
		}
		away.Status = health.Critical
		away.Form = fault.ShutDown
		away.Describe(away.Node+" "+failures[fault.ShutDown], "its agent has left, and its address does not answer")
		n := c.engine.nodes[away.Node]
		n.isMissed = true
		c.engine.nodes[away.Node] = n
	}
}

// mayBeRebooting reports whether p is a node that is away for no longer than an ordinary reboot takes, or is starting again.
func (c *clusterState) mayBeRebooting(p *problem) bool {
	if !p.nodeAway {
		return false
	}
	return c.listed[p.Node].Member != clusterview.Left || c.now.Sub(p.Start()) < fault.RebootTime
}

// severityOf returns the severity of a cause, which decides on notifications. What an ordinary reboot interrupts is a warning,
// unless something that had failed before makes it worse.
func (c *clusterState) severityOf(g *Group) health.Status {
	isReboot := !slices.ContainsFunc(g.problems, func(p *problem) bool { return !c.mayBeRebooting(p) })
	if isReboot && !g.hasEffectBefore(g.Since.Add(-g.problems[0].delay())) {
		return g.Status
	}
	return g.worst
}

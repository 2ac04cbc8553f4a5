package meshhealth

import (
	"slices"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/kube"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

// absence is a Node whose agent does not run.
type absence struct {
	node
	agent    string    // the name of its agent; empty if the mesh knows of none
	lastSeen time.Time // when that agent was last up
	// cordonedAt is when it was last seen cordoned. Operators may uncordon a node as soon as they switch it on.
	cordonedAt time.Time

	hasVanished bool // the agent has gone silent without notice, so this is no ordinary reboot
	wasShutDown bool // the agent has left, or had said that the node shuts down
}

// absences returns the Nodes that may have failed together with their agent. A Node that is ready is among them only
// for a while after its agent has gone: later, the list shows a failure early enough. One that has not been ready for
// as long as the mesh remembers a node is left out, like a node that was forgotten.
func (c *comparison) absences(view *clusterview.View, uncovered []node, now time.Time) (all []absence) {
	for i := range view.Nodes {
		member := &view.Nodes[i]
		n, isListed := c.list.Kept[c.nodeOf[member.Name]]
		if isListed && !member.Up && member.Age >= 0 {
			notice := check.State(member.Member.Maintenance)
			all = append(all, absence{
				node: n, agent: member.Name, lastSeen: now.Add(-member.Age), hasVanished: notice == "", wasShutDown: notice == check.ShuttingDown,
			})
		}
	}
	departures := c.departuresByNode(view.Departures)
	for _, n := range uncovered {
		d, hadAgent := departures[n.name]
		if !hadAgent {
			d, hadAgent = departures[withoutDomain(n.name)]
		}
		switch {
		case !hadAgent:
			all = append(all, absence{node: n})
		case !d.IsForgotten:
			all = append(all, absence{node: n, agent: d.Name, lastSeen: now.Add(-d.Age), wasShutDown: true})
		}
	}
	c.followCordons(all, now)
	return slices.DeleteFunc(all, func(a absence) bool {
		if a.state == kube.NotReady {
			return !a.ready.LastTransitionTime.IsZero() && now.Sub(a.ready.LastTransitionTime.Time) > view.ForgetAfter
		}
		last := c.inspections[a.name]
		hasFailed := last != nil && last.failure != nil
		return now.Sub(a.lastSeen) >= longSilence && !hasFailed
	})
}

func (c *comparison) followCordons(absences []absence, now time.Time) {
	cordonedAt := map[string]time.Time{}
	for i := range absences {
		a := &absences[i]
		a.cordonedAt = c.cordonedAt[a.name]
		if a.state == kube.Cordoned {
			a.cordonedAt = now
		}
		cordonedAt[a.name] = a.cordonedAt
	}
	c.cordonedAt = cordonedAt
}

// departuresByNode has the agents that have left by the name of their Node. If this agent has not seen them running, it has
// them by their host name.
func (c *comparison) departuresByNode(departures []clusterview.Departure) map[string]clusterview.Departure {
	byNode := make(map[string]clusterview.Departure, len(departures))
	for _, d := range departures {
		name := c.nodeOf[d.Name]
		if name == "" {
			name = withoutDomain(d.Name)
		}
		if other, isTaken := byNode[name]; !isTaken || d.Age < other.Age {
			byNode[name] = d
		}
	}
	return byNode
}

// wentWith reports whether the agent has gone at about the time at which the kubelet has stopped.
func (a *absence) wentWith(kubeletStopped time.Time) bool {
	const sameEvent = 3 * time.Minute // a shutdown may wait for pods and services
	return kubeletStopped.Sub(a.lastSeen).Abs() <= sameEvent
}

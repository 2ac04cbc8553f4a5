package diagnosis

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/clusterview"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// problem is a result that is not OK, and what it follows from.
type problem struct {
	Problem
	fault *knownFault
	began time.Time // to the minute: nodes that hear of it at slightly different times agree

	nodes   []string // all that it is about; the one that reports it comes first
	accused []string // other nodes that have the same fault, as it says
	site    string   // the node on which the fault probably is
	// standsForOthers is set if the subject is an address behind which there are nodes that are not named.
	standsForOthers bool
	// mainPart is the fault of the main part of a program, if the problem is about another part of it.
	mainPart fault.Name

	reported  bool      // a node reports it; the others are conclusions
	harmless  bool      // it announces harm and does none yet
	harmSince time.Time // since when it does
	nodeAway  bool      // it only says that a node is away, which is wrong only if something follows from it

	cause   *problem
	guessed bool // nothing says that it uses its cause
}

// newProblem returns a problem with all that follows from its result alone.
func (e *Engine) newProblem(result *Problem, now time.Time) *problem {
	p := &problem{Problem: *result, nodes: []string{result.Node}}
	p.completeFromText(now)
	p.leaveToOwnCheck()
	p.fault = e.faultOf(&p.Problem)
	p.began = p.Start().Truncate(time.Minute)
	p.harmless = slices.Contains(p.Breaks, fault.Nothing) || p.fault.Early && p.Status == health.Warning && len(p.Breaks) == 0
	p.harmSince = cmp.Or(p.Harm, p.Start())
	if p.fault.Early && p.Harm.IsZero() {
		p.harmSince = p.Since
	}
	return p
}

// leaveToOwnCheck makes the pod of a control plane component follow from what the component's own
// check finds, which says more.
func (p *problem) leaveToOwnCheck() {
	_, name, _ := strings.Cut(p.Subject, "/")
	isComponent := strings.HasPrefix(name, "etcd") || strings.HasPrefix(name, "kube-") // and no proxy before one
	if p.Check != "pods" || len(p.Breaks) == 0 || !isComponent {
		return
	}
	switch component := p.Breaks[0]; component {
	case fault.Etcd, fault.APIServer, fault.Scheduler, fault.ControllerManager:
		p.Blames = append(slices.Clip(p.Blames), fault.Suspect{Fault: component, Where: p.Node})
		p.Breaks = []fault.Name{fault.Nothing}
	}
}

// isLoadBalancer reports whether p is about an address behind which there are API servers that it does not name.
func (p *problem) isLoadBalancer() bool { return p.standsForOthers && p.fault.Name == fault.APIServer }

// isNoticedThroughBalancer reports whether p's node only notices that an API server elsewhere does not work.
func (p *problem) isNoticedThroughBalancer() bool { return p.isLoadBalancer() && p.followsFromSame() }

// addNode adds a node to those that p is about. An empty name is of no known node.
func (p *problem) addNode(node string) {
	if node != "" && !slices.Contains(p.nodes, node) {
		p.nodes = append(p.nodes, node)
	}
}

// root returns the cause of the cause, and so on, up to what follows from nothing.
func (p *problem) root() *problem {
	for p.cause != nil {
		p = p.cause
	}
	return p
}

// nodeAwayProblem explains what was on a node that has left, shuts down or starts.
func nodeAwayProblem(n *Node, now time.Time) *Problem {
	reason := n.Node + " is " + n.Maintenance
	if n.Member == clusterview.Left {
		reason = n.Node + " has left: it was shut down, or its agent was stopped"
	}
	return &Problem{Node: n.Node, Check: string(fault.Silent), Status: health.Warning, Reason: reason, Since: n.lastSeen(now)}
}

// silentProblem is that of a node that is not reached.
func (c *clusterState) silentProblem(n *Node) *Problem {
	p := &Problem{Node: n.Node, Check: string(fault.Silent), Status: health.Critical, Since: n.lastSeen(c.now)}
	switch {
	case n.Maintenance != "":
		p.Status = health.Unknown
		p.Reason = n.Node + " is down; before, it was " + n.Maintenance
	case n.AgeSeconds == nil && n.Member == clusterview.Alive:
		p.Reason = n.Node + " is in the mesh, but sends no data: the log of its agent says why"
	case c.agentless[n.Node]:
		p.Fault = fault.Agent
		p.Status = health.Warning
		p.Reason = n.Node + " has no Grapevine agent that answers: the node itself does"
	default:
		p.Reason = n.Node + " is unreachable: it is down or cut off"
	}
	return p
}

// lastSeen is now for a node that was never seen.
func (n *Node) lastSeen(now time.Time) time.Time {
	if n.AgeSeconds == nil {
		return now
	}
	return now.Add(-time.Duration(*n.AgeSeconds * float64(time.Second)))
}

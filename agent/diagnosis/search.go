package diagnosis

import (
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/advice"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

const (
	// unchangedFor is how long a problem must have been the same to do no new harm.
	unchangedFor = 12 * time.Hour
	// foundLate is how long after its effects a cause may be found, and foundVeryLate how much longer
	// if its check runs rarely.
	foundLate         = 2 * time.Minute
	foundSlightlyLate = 15 * time.Second // what most checks take to see and confirm a change
	foundVeryLate     = 10 * time.Minute
	// maxSuspects of one kind are looked at: a large cluster has thousands.
	maxSuspects = 50
)

// area is where a cause is searched for, and how strictly.
type area struct {
	nodes    []string
	anyNode  bool // also elsewhere, for what may explain the problem from there
	warnings bool // a warning may explain what is critical
}

// findCause returns what explains p best: what its check blames, then what the fault uses.
func (c *clusterState) findCause(p *problem) *problem {
	if cause := c.findSameProgram(p); cause != nil {
		return cause
	}
	for _, blamed := range p.Blames {
		if cause := c.findBlamed(p, blamed); cause != nil {
			return cause
		}
	}
	for _, in := range c.areasFor(p) {
		if cause := c.search(p, c.possibleExplanations(p.fault), in); cause != nil {
			return c.lastServerToFail(p, cause)
		}
	}
	if p.Status == health.Unknown { // it has waited for a node that is gone, or for something else that fails
		waitedFor := []explanation{{role: role{fault: fault.Silent}}, {role: role{fault: p.fault.Name}}}
		return c.search(p, waitedFor, area{nodes: p.nodes, warnings: true})
	}
	return nil
}

// lastServerToFail returns the API server that has failed last, if p is about a load balancer that fails because of one:
// it works as long as any of them does.
func (c *clusterState) lastServerToFail(p, cause *problem) *problem {
	if !p.isLoadBalancer() || cause.fault.Name != fault.APIServer {
		return cause
	}
	for _, node := range c.controlPlane {
		for _, server := range c.suspects[role{fault: fault.APIServer}][node] {
			if server.harmSince.After(cause.harmSince) && p.mayFollowFrom(server, &p.fault.explanations[0], false) {
				cause = server
			}
		}
	}
	return cause
}

// findSameProgram returns the main part of a program that does not work if p is about another part of it, as in
// k3s. All parts of it stop together.
func (c *clusterState) findSameProgram(p *problem) *problem {
	if p.mainPart == "" || p.Status != health.Critical {
		return nil
	}
	for _, suspect := range c.suspects[role{fault: p.mainPart}][p.Node] {
		if suspect.Status == health.Critical && suspect.Node == p.Node && suspect.Start().Sub(p.Start()).Abs() < foundLate {
			return suspect
		}
	}
	return nil
}

// findMainPart returns the fault of the main part if p is about another part of the same program: the API server on
// servers, and the kubelet on workers.
func (c *clusterState) findMainPart(p *problem) fault.Name {
	n := c.listed[p.Node]
	if n == nil {
		return ""
	}
	installation := n.Installation
	switch name := p.fault.Name; {
	case installation.Server && advice.IsOneProgram(installation.Installer):
		if slices.Contains([]fault.Name{fault.CRI, fault.Kubelet, fault.Scheduler, fault.ControllerManager}, name) {
			return fault.APIServer
		}
	case !installation.Server && advice.IsOneService(installation.Installer):
		if name == fault.CRI || name == fault.APIServer && p.Form == fault.Proxy {
			return fault.Kubelet
		}
	}
	return ""
}

// findBlamed returns the problem that p blames, or what explains that.
func (c *clusterState) findBlamed(p *problem, blamed fault.Suspect) *problem {
	f := c.engine.faults[blamed.Fault]
	if f == nil || f.Name == p.fault.Name {
		return nil
	}
	used, usedAnywhere := p.fault.uses(blamed.Fault)
	mayFollow := !used && f.Level >= p.fault.Level && p.Status != health.Unknown
	in := area{nodes: c.nodesBehind(p), anyNode: true, warnings: true}
	part := fault.Name("")
	if node := c.nodeAt(blamed.Where); node != "" {
		in = area{nodes: []string{node}, warnings: true}
	} else if c.engine.faults[fault.Name(blamed.Where)] != nil { // "pods dns" are those that break DNS
		part = fault.Name(blamed.Where)
	}
	itself := f.explanations[0]
	itself.anyNode = itself.anyNode || usedAnywhere
	for node := range in.nodesFor(&itself) {
		found := firstThatBreaks(part, c.suspects[itself.role][node])
		if found != nil && (!mayFollow || found.Start().Before(p.Start())) {
			p.guessed = false
			return found // the check has looked: nothing else has to fit
		}
	}
	if mayFollow {
		return nil
	}
	in.anyNode = true // a Service on the blamed node uses API servers on other nodes
	return c.search(p, f.explanations[1:], in)
}

// firstThatBreaks returns the first suspect that may break a part, or the first of all if that is empty. It is nil if
// there is none.
func firstThatBreaks(part fault.Name, suspects []*problem) *problem {
	for _, suspect := range suspects[:min(len(suspects), maxSuspects)] {
		if part == "" || len(suspect.Breaks) == 0 || slices.Contains(suspect.Breaks, part) {
			return suspect
		}
	}
	return nil
}

// areasFor lists where to search for what p uses, the most probable area first.
func (c *clusterState) areasFor(p *problem) []area {
	nodes := c.nodesBehind(p)
	areas := []area{{nodes: nodes}, {nodes: nodes, anyNode: true}, {nodes: nodes, anyNode: true, warnings: true}}
	if c.areMany(c.reporters[p.fault.Name]) {
		return areas[1:]
	}
	return areas // what few nodes report has its cause there, if there is one
}

// nodesBehind returns the nodes that p is about, with those that it does not name.
func (c *clusterState) nodesBehind(p *problem) []string {
	switch {
	case p.isLoadBalancer():
		return append(slices.Clip(p.nodes), c.controlPlane...)
	case p.fault.Name == fault.Elections:
		return append(slices.Clip(p.nodes), c.etcdNodes...) // all members see them, and one causes them
	}
	return p.nodes
}

// nodesFor returns the nodes on which an explanation is searched for.
func (in area) nodesFor(x *explanation) iter.Seq[string] {
	return func(yield func(string) bool) {
		for _, node := range in.nodes {
			if !yield(node) {
				return
			}
		}
		if in.anyNode && x.anyNode {
			yield(anyNode)
		}
	}
}

// possibleExplanations returns the explanations of a fault for which there is a problem somewhere.
func (c *clusterState) possibleExplanations(f *knownFault) []explanation {
	possible, ok := c.possible[f]
	if !ok {
		possible = slices.DeleteFunc(slices.Clone(f.explanations), func(x explanation) bool { return c.suspects[x.role] == nil })
		c.possible[f] = possible
	}
	return possible
}

// search returns a problem by which the first of the explanations is true.
func (c *clusterState) search(p *problem, explanations []explanation, in area) *problem {
	for i := range explanations {
		x := &explanations[i]
		if p.rulesOut(x.path) {
			continue
		}
		byNode := c.suspects[x.role]
		for node := range in.nodesFor(x) {
			suspects := byNode[node]
			for _, suspect := range suspects[:min(len(suspects), maxSuspects)] {
				if !p.mayFollowFrom(suspect, x, in.warnings) {
					continue
				}
				if suspect.breaksOnPath(x) && !c.isCoincidence(p, suspect, x) && c.findSameProgram(suspect) != p {
					p.guessed = x.guess
					return suspect
				}
			}
		}
	}
	return nil
}

// rulesOut reports whether the check has seen that one of the faults is not there.
func (p *problem) rulesOut(faults []fault.Name) bool {
	return len(p.RulesOut) > 0 && slices.ContainsFunc(faults, func(f fault.Name) bool { return slices.Contains(p.RulesOut, f) })
}

// breaksOnPath reports whether a problem harms what uses it through others. If its check says what it
// breaks, that has to be one of them.
func (p *problem) breaksOnPath(x *explanation) bool {
	if x.role.kind != isFault || len(x.path) < 2 || len(p.Breaks) == 0 {
		return true
	}
	return slices.ContainsFunc(x.path[:len(x.path)-1], func(f fault.Name) bool { return slices.Contains(p.Breaks, f) })
}

// isCoincidence reports whether several nodes have the problem, and only this one has the suspect: the
// same on several nodes has one cause.
func (c *clusterState) isCoincidence(p, suspect *problem, x *explanation) bool {
	return x.role.kind != breaksFault && suspect.site == p.site && suspect.fault.Level < fault.Cluster &&
		len(c.sites[p.fault.Name]) == severalNodes && len(c.sites[suspect.fault.Name]) == 1
}

// mayFollowFrom reports whether a suspect can explain p: it does harm, is as bad, has changed lately,
// and began no later or is found that much later. x is how p uses it.
func (p *problem) mayFollowFrom(suspect *problem, x *explanation, warnings bool) bool {
	if suspect.fault.Name == p.fault.Name && !p.mayFollowFromSame(suspect, x) {
		return false
	}
	if suspect.blames(p) {
		return false // it is the other way round
	}
	guess := x.guess
	if suspect.harmless || suspect.harmSince.After(p.latestBeginOf(suspect, guess)) {
		return false
	}
	unchangedSince := p.began.Add(-unchangedFor)
	if suspect.harmSince.Before(unchangedSince) && suspect.Since.Before(unchangedSince) && !suspect.isUsedUp() {
		return false
	}
	nodeDies := p.fault.Name == fault.Silent // its last warnings count
	mayBeWarning := warnings && !suspect.fault.Slows && (nodeDies || !guess)
	if p.Status.WorseThan(suspect.Status) && !mayBeWarning {
		return false
	}
	if guess && suspect.fault.Name == fault.Silent && p.Start().Sub(suspect.harmSince) > foundVeryLate {
		return false // who needed that node has noticed before
	}
	return !suspect.nodeAway || p.Status != health.Unknown // what is unknown needs no excuse
}

// mayFollowFromSame reports whether p can follow from a problem of the same fault: a service from one of
// its servers, or a pod from another one that breaks what it needs.
func (p *problem) mayFollowFromSame(suspect *problem, x *explanation) bool {
	switch {
	case p.Status == health.Unknown, p.standsForOthers && !suspect.standsForOthers:
		return true
	case x.role.kind != breaksFault:
		return false
	case p.fault.Each:
		return p.id() != suspect.id()
	}
	return p.Form != suspect.Form // such as a network that is cut off, and one that leads to another node
}

// isUsedUp reports whether a resource is so short that who needs more of it fails at any time. The
// kubelet evicts pods when less than a tenth of a disk is left.
func (p *problem) isUsedUp() bool {
	return strings.Contains(p.Reason, " 100 % ") || p.fault.Name == fault.FullDisk && p.Evidence != nil && p.Evidence.Value >= 0.9
}

// blames reports whether a check says that p follows from another problem on the same node.
func (p *problem) blames(other *problem) bool {
	return p.Node == other.Node && slices.ContainsFunc(p.Blames, func(b fault.Suspect) bool {
		return b.Fault == other.fault.Name && (b.Where == "" || b.Where == other.Node)
	})
}

// latestBeginOf returns until when the harm of a suspect must have begun to explain p. That is sooner for a guess, and
// for a suspect that is less bad than p.
func (p *problem) latestBeginOf(suspect *problem, guess bool) time.Time {
	latest := p.Since.Add(foundLate)
	isDoubtful := guess || p.Status.WorseThan(suspect.Status)
	if isDoubtful && suspect.fault.Level > fault.Ground { // the ground is checked more slowly
		latest = p.Start().Add(foundSlightlyLate)
	}
	if suspect.fault.Late {
		latest = latest.Add(foundVeryLate)
	}
	return latest
}

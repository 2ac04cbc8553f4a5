package diagnosis

import (
	"slices"

	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// findMainPart explains the parts of one program by its main part. If k3s stops on a server, its kubelet and its
// scheduler follow from its API server.
func findMainPart(c *clusterState, p *problem) *problem {
	if p.mainPart == "" || p.Status != health.Critical {
		return nil
	}
	for _, main := range c.suspectsOn(p.Node, role{fault: p.mainPart}) {
		stoppedTogether := main.Start().Sub(p.Start()).Abs() < usualDelay
		if main.Status == health.Critical && main.Node == p.Node && stoppedTogether {
			return main
		}
	}
	return nil
}

// findBlamed follows what the check says: an API server that cannot reach etcd follows from etcd.
func findBlamed(c *clusterState, p *problem) *problem {
	for _, blamed := range p.Blames {
		if cause := c.followBlame(p, blamed); cause != nil {
			return cause
		}
	}
	return nil
}

// followBlame returns the problem that p blames, or else what would explain such a problem.
func (c *clusterState) followBlame(p *problem, blamed fault.Suspect) *problem {
	f := c.engine.faults[blamed.Fault]
	if f == nil || f.Name == p.fault.Name || isAboutPod(blamed) {
		return nil
	}
	in := area{nodes: c.nodesBehind(p), anyNode: true, warnings: true}
	if node := c.nodeAt(blamed.Where); node != "" {
		in = area{nodes: []string{node}, warnings: true}
	}
	used, usedAnywhere := p.fault.uses(f.Name)
	// DNS blames its pods, but pods may also fail because of DNS. Then the blamed problem has to come first.
	mayBeEffect := !used && f.Level >= p.fault.Level && p.Status != health.Unknown

	itself := f.explanations[0]
	itself.anyNode = itself.anyNode || usedAnywhere
	for suspect := range c.suspectsIn(in, &itself) {
		isTooLate := suspect.beganClearlyAfter(p)
		if mayBeEffect {
			isTooLate = !suspect.Start().Before(p.Start())
		}
		if !isTooLate && c.fitsBlame(suspect, blamed) && !isOtherEtcd(c, link{effect: p, suspect: suspect}) {
			p.guessed = suspect.harmless // its own check knows of no harm
			return suspect               // the check has seen the connection, so the other vetoes do not apply
		}
	}
	if mayBeEffect {
		return nil
	}
	in.anyNode = true // a Service on the blamed node uses API servers on other nodes
	return c.search(p, f.explanations[1:], in)
}

// fitsBlame reports whether a suspect is meant. In place of a node, a check may name a fault: "pods dns" are the pods
// that break DNS.
func (c *clusterState) fitsBlame(suspect *problem, blamed fault.Suspect) bool {
	broken := fault.Name(blamed.Where)
	namesFault := c.engine.faults[broken] != nil && c.nodeAt(blamed.Where) == ""
	return !namesFault || len(suspect.Breaks) == 0 || slices.Contains(suspect.Breaks, broken)
}

// findLastServer explains a load balancer by the API server that has failed last: it worked as long as one of them did.
func findLastServer(c *clusterState, p *problem) (last *problem) {
	if !p.isLoadBalancer() || !c.areMany(c.reporters[p.fault.Name]) {
		return nil
	}
	itself := &p.fault.explanations[0]
	for server := range c.suspectsIn(area{nodes: c.controlPlane}, itself) {
		isLater := last == nil || server.harmSince.After(last.harmSince)
		if isLater && c.allows(link{effect: p, suspect: server, via: itself}) {
			last = server
		}
	}
	return last
}

// findOnSameNode looks for the cause of what few nodes report on these nodes. One node that cannot renew its lease
// follows from its wrong clock, rather than from a member of etcd that is down elsewhere.
func findOnSameNode(c *clusterState, p *problem) *problem {
	if c.areMany(c.reporters[p.fault.Name]) {
		return nil
	}
	return c.search(p, c.possibleExplanations(p.fault), area{nodes: c.nodesBehind(p)})
}

// findOnAnyNode looks for what p uses, wherever that is, if it is at least as bad as p.
func findOnAnyNode(c *clusterState, p *problem) *problem {
	return c.search(p, c.possibleExplanations(p.fault), area{nodes: c.nodesBehind(p), anyNode: true})
}

// findWarning lets a warning explain a critical problem. Delays add up: a disk that is a little slow makes an API
// server very slow.
func findWarning(c *clusterState, p *problem) *problem {
	if p.Status != health.Critical {
		return nil
	}
	return c.search(p, c.possibleExplanations(p.fault), area{nodes: c.nodesBehind(p), anyNode: true, warnings: true})
}

// findAmongMembers explains a running member of etcd by a broken connection between other members. If two of them do not
// reach each other, elections never end, and the third cannot read a key either.
func findAmongMembers(c *clusterState, p *problem) *problem {
	if p.fault.RunsOn != fault.EtcdNodes || p.Form.IsStopped() {
		return nil
	}
	network := &explanation{role: role{fault: fault.HostNetwork}, path: []fault.Name{fault.HostNetwork}}
	for _, broken := range c.betweenMembers {
		cameFirst := broken.fault.Level == fault.Network || broken.Start().Before(p.Start())
		if cameFirst && c.allows(link{effect: p, suspect: broken, via: network, warnings: true}) {
			return broken
		}
	}
	return nil
}

// findWaitedFor explains a check without a result by a node that is gone.
func findWaitedFor(c *clusterState, p *problem) *problem {
	if p.Status != health.Unknown {
		return nil
	}
	return c.search(p, []explanation{{role: silentNode}}, area{nodes: p.nodes})
}

package canstop

import (
	"cmp"
	"net"
	"slices"

	"github.com/grapevine-mesh/grapevine/internal/health"
)

// member is one agent's report of a member of etcd. Several agents may report the same member.
type member struct {
	Member
	reporter *Node
	node     *Node // on which it runs; nil if that has no agent
}

func membersOf(c *Cluster) (members []member) {
	nodeAt := map[string]*Node{} // by address, because all agents may check the same endpoints
	for i := range c.Nodes {
		reporter := &c.Nodes[i]
		for _, reported := range reporter.Etcd {
			m := member{Member: reported, reporter: reporter, node: reporter}
			m.Voters = slices.Sorted(slices.Values(m.Voters))
			if !m.Local {
				if _, isKnown := nodeAt[m.Address]; !isKnown {
					nodeAt[m.Address] = c.locate(&reported)
				}
				m.node = nodeAt[m.Address]
			}
			members = append(members, m)
		}
	}
	return members
}

// locate returns the node that has the address or the name of a member, or nil.
func (c *Cluster) locate(m *Member) *Node {
	host, _, _ := net.SplitHostPort(m.Address)
	for i := range c.Nodes {
		if n := &c.Nodes[i]; n.Host == host || n.Name == host || n.Name == m.Name {
			return n
		}
	}
	return nil
}

// works reports whether a linearizable read has just succeeded: the member has a quorum, and all committed data.
func (m member) works() bool { return m.reporter.isCurrent() && m.Reads && !m.CatchingUp }

func (m member) String() string {
	name := nameMember(cmp.Or(m.Name, m.Address), m.Purpose.Label())
	if m.node != nil && m.node.Name != m.Name {
		name += " on " + m.node.Name
	}
	return name
}

// nameMember returns "etcd member e2", or "member e2 of etcd for events".
func nameMember(name, cluster string) string {
	if cluster == health.MainEtcd.Label() {
		return "etcd member " + name
	}
	return "member " + name + " of " + cluster
}

// etcdCluster is a list of voting members. While members disagree about the list, each list is judged.
type etcdCluster struct {
	label  string
	voters []health.EtcdID
}

// clustersOf uses the list of a member that does not work only if no other list has any of its voters: it may be old.
func clustersOf(members []member) (clusters []etcdCluster) {
	for _, m := range slices.Concat(filter(members, member.works), members) {
		isKnown := slices.ContainsFunc(clusters, func(c etcdCluster) bool {
			if m.works() {
				return slices.Equal(c.voters, m.Voters)
			}
			return slices.ContainsFunc(m.Voters, c.has)
		})
		if !isKnown && len(m.Voters) > 0 {
			clusters = append(clusters, etcdCluster{label: m.Purpose.Label(), voters: m.Voters})
		}
	}
	return clusters
}

func (c etcdCluster) has(id health.EtcdID) bool { return slices.Contains(c.voters, id) }

func (c etcdCluster) quorum() int { return len(c.voters)/2 + 1 }

func (c etcdCluster) isServedBy(m member) bool { return m.works() && slices.Equal(m.Voters, c.voters) }

func (j *judgement) stopsMember(m member) bool { return j.stops(m.node) }

func (j *judgement) judgeEtcd() {
	for _, n := range j.stopping {
		isReported := slices.ContainsFunc(j.members, func(m member) bool { return m.node == n })
		if n.HasEtcd && !isReported {
			j.refuseUnless(Unchecked, NoData, "%s has a member of etcd on which no agent reports", n.Name)
		}
	}
	hasOtherDatastore := slices.ContainsFunc(j.cluster.Nodes, func(n Node) bool { return n.Datastore != "" })
	if len(j.members) == 0 && !hasOtherDatastore {
		j.notFound = append(j.notFound, "etcd")
	}
	clusters := clustersOf(j.members)
	for _, c := range clusters {
		j.judgeCluster(c)
	}
	stopsAny := slices.ContainsFunc(j.members, j.stopsMember)
	for _, m := range j.members {
		switch {
		case j.stopsMember(m) && !j.hasKnownCluster(m, clusters):
			j.refuseUnless(Unchecked, NoData, "%s has not listed the other members", m)
		case stopsAny && m.Learner && m.reporter.isCurrent() && !j.stopsMember(m):
			j.refuseUnless(Learner, Degraded, "%s is a learner, which does not vote yet", m)
		}
	}
}

// hasKnownCluster reports whether the judgement of these clusters covers the member.
func (j *judgement) hasKnownCluster(m member, clusters []etcdCluster) bool {
	isInCluster := slices.ContainsFunc(clusters, func(c etcdCluster) bool {
		return c.has(m.ID) || j.mayBeVoter(m, c)
	})
	return isInCluster || m.Learner || len(m.Voters) > 0
}

// mayBeVoter reports whether a member that has never responded to its agent can be one of the cluster.
func (j *judgement) mayBeVoter(m member, c etcdCluster) bool {
	return m.ID == 0 && m.Purpose.Label() == c.label && slices.ContainsFunc(c.voters, j.isUnreported)
}

func (j *judgement) reportsOf(id health.EtcdID) []member {
	return filter(j.members, func(m member) bool { return m.ID == id })
}

func (j *judgement) isUnreported(id health.EtcdID) bool { return len(j.reportsOf(id)) == 0 }

func (j *judgement) mayBeUp(id health.EtcdID) bool { return !isUnreached(j.members, id) }

// isUnreached reports whether a working member has lost its connection to this one.
func isUnreached(members []member, id health.EtcdID) bool {
	return slices.ContainsFunc(members, func(m member) bool { return m.works() && slices.Contains(m.Unreached, id) })
}

// votes sorts the voters of a cluster.
type votes struct {
	stopping   int
	working    []member
	failing    []member
	unreported []health.EtcdID
}

func (j *judgement) countVotes(c etcdCluster) (v votes) {
	unidentified := len(filter(j.members, func(m member) bool { return j.stopsMember(m) && j.mayBeVoter(m, c) }))
	for _, id := range c.voters {
		reports := j.reportsOf(id)
		working := filter(reports, c.isServedBy)
		switch {
		case slices.ContainsFunc(reports, j.stopsMember):
			v.stopping++
		case len(working) > 0:
			v.working = append(v.working, working[0])
		case len(reports) > 0:
			current := filter(reports, func(m member) bool { return m.reporter.isCurrent() })
			v.failing = append(v.failing, slices.Concat(current, reports)[0])
		case unidentified > 0:
			unidentified--
			v.stopping++
		default:
			v.unreported = append(v.unreported, id)
		}
	}
	return v
}

func (j *judgement) judgeCluster(c etcdCluster) {
	const losesQuorum = "%s would lose its quorum: it needs %d of its %d members, and would keep %d"
	v := j.countVotes(c)
	unchecked := filter(v.unreported, j.mayBeUp)
	isTooSmall := c.quorum() == len(c.voters) && v.stopping == 1
	switch {
	case v.stopping == 0 && len(v.working) > 0: // each read needs the quorum
		return
	case v.stopping == 0:
		j.refuse(Quorum, "no member of %s confirms that it has a quorum", c.label)
	case len(c.voters) == 1:
		j.refuse(ControlPlaneOutage, "%s would lose its only member", c.label)
	case isTooSmall:
		j.refuse(ControlPlaneOutage, "%s would lose its quorum: it has only two members, and needs both", c.label)
	case len(c.voters)-v.stopping < c.quorum():
		j.refuse(Quorum, losesQuorum+stopFewer, c.label, c.quorum(), len(c.voters), len(v.working))
	case len(v.working)+len(unchecked) < c.quorum():
		j.refuse(Quorum, losesQuorum, c.label, c.quorum(), len(c.voters), len(v.working))
	case len(v.working) < c.quorum():
		j.refuseUnless(Unchecked, Quorum, "%s may lose its quorum: it needs %d of its %d members, and is known to keep %d", c.label, c.quorum(), len(c.voters), len(v.working))
	default:
		j.note("%s keeps %d of its %d members, and needs %d", c.label, len(v.working), len(c.voters), c.quorum())
	}
	for _, m := range v.failing {
		j.refuse(Degraded, "%s %s", m, m.describeFailure())
	}
	for _, id := range v.unreported {
		if j.mayBeUp(id) {
			j.refuseUnless(Unchecked, NoData, "no agent reports on %s: it is down, or its host has no agent", nameMember(id.String(), c.label))
		} else {
			j.refuse(NoData, "no agent reports on %s, and another member does not reach it", nameMember(id.String(), c.label))
		}
	}
	j.judgeConnections(v.working)
}

func (m member) describeFailure() string {
	switch {
	case !m.reporter.isCurrent():
		return "cannot be asked"
	case !m.Responds:
		return "does not respond"
	case !m.HasLeader:
		return "has no leader"
	case m.CatchingUp:
		return "is catching up"
	case !m.Reads:
		return "does not serve reads"
	}
	return "lists other members than its peers do"
}

// judgeConnections finds members that work only as long as both reach the present leader.
func (j *judgement) judgeConnections(working []member) {
	for _, m := range working {
		for _, peer := range working {
			if slices.Contains(m.Unreached, peer.ID) {
				j.refuse(Degraded, "%s does not reach %s", m, cmp.Or(peer.Name, peer.Address))
			}
		}
	}
}

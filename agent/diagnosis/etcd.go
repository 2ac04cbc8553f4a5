package diagnosis

import (
	"fmt"
	"maps"
	"slices"

	"github.com/grapevine-mesh/grapevine/agent/advice"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

// reportedMember is a member of etcd as the agent of a node reports it.
type reportedMember struct {
	health.EtcdState
	node   string
	voters int  // 0 for a learner, which lists no members
	isLost bool // its node is not reached, so this is its last report
}

func membersReportedBy(n *clusterview.Node) (members []reportedMember) {
	for _, state := range health.EtcdStates(n.LastFacts(health.EtcdStateFact)) {
		members = append(members, reportedMember{state, n.Name, len(state.Voters), !n.Up})
	}
	if len(members) > 0 {
		return members
	}
	for _, voters := range n.Snapshot.FactsOf(health.EtcdVoters) { // of version 0.2.0
		name := n.Snapshot.FactsOf(health.EtcdMember).About(voters.Subject).Value
		hasLeader := n.Snapshot.FactsOf(health.EtcdHasLeader).About(voters.Subject).Bool()
		members = append(members, reportedMember{health.EtcdState{Name: name, Responds: name != "", HasLeader: hasLeader}, n.Name, voters.Int(), !n.Up})
	}
	return members
}

// countEtcdMembers returns for each purpose how many members vote, and how many of them respond, if that is known.
func countEtcdMembers(v *clusterview.View) (main *Etcd, others []Etcd) {
	byPurpose := map[health.EtcdPurpose][]reportedMember{}
	var lost []reportedMember
	for i := range v.Nodes {
		for _, m := range membersReportedBy(&v.Nodes[i]) {
			if m.isLost {
				lost = append(lost, m)
			} else {
				byPurpose[m.Purpose] = append(byPurpose[m.Purpose], m)
			}
		}
	}
	for _, purpose := range slices.Sorted(maps.Keys(byPurpose)) {
		switch e := countCluster(byPurpose[purpose], lost); {
		case e.Members == 0 || e.Reachable > e.Members:
		case purpose == health.MainEtcd:
			main = &e
		default:
			others = append(others, e)
		}
	}
	return main, others
}

// countCluster counts the members of one purpose. If they form several clusters, it counts the original one.
func countCluster(members, lost []reportedMember) Etcd {
	original := slices.MaxFunc(members, func(a, b reportedMember) int { return a.CompareStanding(&b.EtcdState) })
	e := Etcd{Purpose: original.Purpose}
	responding := map[string]bool{} // by name, because several nodes may report the same member
	for _, m := range members {
		if m.voters == 0 || m.IsSeparateFrom(&original.EtcdState) {
			continue
		}
		e.Members = max(e.Members, m.voters)
		e.Leader = e.Leader || m.HasLeader
		e.Nodes = append(e.Nodes, m.node)
		if m.Responds {
			responding[m.Name] = true
		}
		if m.Local {
			e.Local++
		}
		if m.Responds && m.Local && m.ID != 0 {
			e.Voters = append(e.Voters, EtcdVoter{Node: m.node, ID: m.ID.String(), IsLeader: m.Leader == m.ID})
		}
	}
	for _, m := range lost {
		if m.Local && m.Purpose == e.Purpose && slices.Contains(original.Voters, m.ID) {
			e.Lost = append(e.Lost, m.node)
		}
	}
	e.Nodes = slices.Compact(e.Nodes)
	e.Reachable = len(responding)
	return e
}

// describeSides says how many members of etcd are on each side of a partition. It is unknown whether those on the other side run.
func (e *Etcd) describeSides(otherSide []string) (here, there string) {
	if e == nil {
		return "", ""
	}
	here = fmt.Sprintf("etcd: %d of %d members", max(e.Local, e.Reachable), e.Members)
	if 2*e.Reachable <= e.Members {
		here += ", no quorum"
	}
	seen := slices.DeleteFunc(slices.Clone(e.Lost), func(node string) bool { return !slices.Contains(otherSide, node) })
	if len(seen) > 0 {
		there = fmt.Sprintf("etcd: %d of %d members when last seen", len(seen), e.Members)
	}
	return here, there
}

// describePartition is the headline for nodes that were lost together. They may be off, so it begins with what is certain.
func (s *Status) describePartition() string {
	isAlone := len(s.Partition.Reached) == 1
	if isAlone || !s.Etcd.needsLostNodes() {
		return s.Partition.String()
	}
	lost := slices.Concat(s.Partition.OtherSide, s.Partition.Down)
	slices.Sort(lost)
	return text.List(lost, 3) + " are unreachable, and etcd has no quorum without them"
}

// moveToVoter puts the steps for a learner on a node with a voting member, because a learner rejects them.
func (c *clusterState) moveToVoter(about *advice.Cause, learner *problem) {
	etcd := c.etcdOf(learner)
	if etcd == nil || len(etcd.Nodes) == 0 {
		about.Node.Name = "a node with a voting member"
		return
	}
	about.Node = c.adviceNode(etcd.Nodes[0])
	about.IsFromAfar = true
}

func (p *Problem) etcdPurpose() health.EtcdPurpose {
	return health.EtcdPurpose(p.Names[fault.EtcdPurposeBlank])
}

// withEtcdPurpose returns an ID that differs between the clusters of etcd, because each needs its own commands.
func (p *Problem) withEtcdPurpose(id string) string {
	if purpose := p.etcdPurpose(); purpose != health.MainEtcd {
		return id + " " + string(purpose)
	}
	return id
}

// etcdOf returns the cluster of etcd that p is about, or the main one; nil if it is not known.
func (c *clusterState) etcdOf(p *problem) *Etcd {
	if p.etcdPurpose() == health.MainEtcd {
		return c.etcd
	}
	for i := range c.otherEtcd {
		if c.otherEtcd[i].Purpose == p.etcdPurpose() {
			return &c.otherEtcd[i]
		}
	}
	return nil
}

// isOtherEtcd rejects a member of one cluster of etcd as the cause of a problem in another.
func isOtherEtcd(_ *clusterState, l link) bool {
	areOfEtcd := l.effect.fault.RunsOn == fault.EtcdNodes && l.suspect.fault.RunsOn == fault.EtcdNodes
	return areOfEtcd && l.effect.etcdPurpose() != l.suspect.etcdPurpose()
}

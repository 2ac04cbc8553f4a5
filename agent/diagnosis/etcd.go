package diagnosis

import (
	"maps"
	"slices"

	"github.com/grapevine-mesh/grapevine/agent/advice"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

// reportedMember is a member of etcd as the agent of a node reports it.
type reportedMember struct {
	health.EtcdState
	node   string
	voters int // 0 for a learner, which lists no members
}

func membersReportedBy(n *clusterview.Node) (members []reportedMember) {
	for _, state := range health.EtcdStates(n.Snapshot.FactsOf(health.EtcdStateFact)) {
		members = append(members, reportedMember{state, n.Name, len(state.Voters)})
	}
	if len(members) > 0 {
		return members
	}
	for _, voters := range n.Snapshot.FactsOf(health.EtcdVoters) { // of version 0.2.0
		name := n.Snapshot.FactsOf(health.EtcdMember).About(voters.Subject).Value
		hasLeader := n.Snapshot.FactsOf(health.EtcdHasLeader).About(voters.Subject).Bool()
		members = append(members, reportedMember{health.EtcdState{Name: name, Responds: name != "", HasLeader: hasLeader}, n.Name, voters.Int()})
	}
	return members
}

// countEtcdMembers returns for each purpose how many members vote, and how many of them respond, if that is known.
func countEtcdMembers(v *clusterview.View) (main *Etcd, others []Etcd) {
	byPurpose := map[health.EtcdPurpose][]reportedMember{}
	for i := range v.Nodes {
		if n := &v.Nodes[i]; n.Up {
			for _, m := range membersReportedBy(n) {
				byPurpose[m.Purpose] = append(byPurpose[m.Purpose], m)
			}
		}
	}
	for _, purpose := range slices.Sorted(maps.Keys(byPurpose)) {
		switch e := countCluster(byPurpose[purpose]); {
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
func countCluster(members []reportedMember) Etcd {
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
	}
	e.Nodes = slices.Compact(e.Nodes)
	e.Reachable = len(responding)
	return e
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

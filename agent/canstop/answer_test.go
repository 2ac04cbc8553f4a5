package canstop

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

func onMember(node string, change func(*Member)) edit {
	return on(node, func(n *Node) { change(&n.Etcd[0]) })
}

// watchedFromAfar leaves a node without a member of its own, and lets dns-1 check the first member at an address.
func watchedFromAfar(address, name string) edit {
	return func(c *Cluster) {
		m := c.find("cp-1").Etcd[0]
		m.Local = false
		m.Address = address
		m.Name = name
		c.find("dns-1").Etcd = []Member{m}
		on("cp-1", noEtcd)(c)
		on("cp-1", noComponents)(c)
	}
}

// Each case has all lines of the answer, so that no wrong one can appear beside the right ones.
func TestWholeAnswer(t *testing.T) {
	const (
		all        = "cp-1 cp-2 cp-3"
		keepsTwo   = "etcd keeps 2 of its 3 members, and needs 2"
		unchecked  = "\nto accept this risk, add --accept=unchecked"
		recently   = " is cordoned, and has been for less than a day"
		keepsOne   = "etcd would lose its quorum: it needs 2 of its 3 members, and would keep 1"
		othersStay = keepsTwo + "\nthe API server stays ready on cp-2 and cp-3\nthe scheduler stays ready on cp-2 and cp-3\n" +
			"the controller manager stays ready on cp-2 and cp-3"
	)
	removed := func(n *Node) {
		n.Etcd = []Member{{EtcdState: health.EtcdState{ID: 9, Name: "old", Local: true, Voters: []health.EtcdID{1, 2, 3, 9}}}}
	}
	unknownMember := func(purpose health.EtcdPurpose) func(*Node) {
		return func(n *Node) {
			n.Etcd = []Member{{Address: "new:2379", EtcdState: health.EtcdState{Purpose: purpose, Local: true}}}
		}
	}
	for name, test := range map[string]struct {
		servers int
		edits   []edit
		stop    string
		canStop bool
		details string
	}{
		"a server":      {3, nil, "cp-1", true, othersStay},
		"a worker":      {3, nil, "worker", true, ""},
		"a DNS server":  {3, nil, "dns-1", true, "cluster DNS stays ready on dns-2"},
		"two servers":   {3, nil, "cp-1 cp-2", false, keepsOne + stopFewer},
		"both of two":   {2, []edit{on("cp-1 cp-2", noComponents)}, "cp-1 cp-2", false, "etcd would lose its quorum: it needs 2 of its 2 members, and would keep 0" + stopFewer},
		"the only one":  {1, []edit{on("cp-1", noComponents)}, "cp-1", false, "etcd would lose its only member\nto accept this outage, add --accept=control-plane-outage"},
		"it has left":   {3, []edit{func(c *Cluster) { c.WithoutAgent = []string{"worker"} }}, "worker", true, ""},
		"never checked": {3, []edit{on("worker", oldAgent), on("worker", down)}, "worker", false, "worker is down" + unchecked},

		"a member cannot be asked": {3, []edit{on("cp-2", hangs)}, "cp-1", false,
			keepsOne + "\netcd member e2 on cp-2 cannot be asked\ncontrol plane node cp-2 cannot be asked"},
		"a member has no leader": {3, []edit{onMember("cp-2", func(m *Member) { m.HasLeader, m.Reads = false, false })}, "cp-1", false,
			keepsOne + "\netcd member e2 on cp-2 has no leader"},
		"a member with the name of its node fails reads": {3, []edit{onMember("cp-2", func(m *Member) { m.Name, m.Reads = "cp-2", false })}, "cp-1", false,
			keepsOne + "\netcd member cp-2 does not serve reads"},
		"a member without an agent fails": {3, []edit{watchedFromAfar("10.9.9.9:2379", "e1"), on("dns-1", killed)}, "cp-2", false,
			keepsOne + "\netcd member e1 does not respond"},
		"no member works": {1, []edit{on("cp-1", killed)}, "worker", false,
			"no member of etcd confirms that it has a quorum\netcd member e1 on cp-1 does not respond"},
		"a member lists a fourth": {3, []edit{onMember("cp-3", func(m *Member) { m.Voters = append(m.Voters, 4) })}, "cp-1", false,
			keepsOne + "\netcd member e3 on cp-3 lists other members than its peers do\n" +
				"etcd would lose its quorum: it needs 3 of its 4 members, and would keep 1\n" +
				"etcd member e2 on cp-2 lists other members than its peers do\n" +
				"no agent reports on etcd member 4: it is down, or its host has no agent"},

		"its member lists none, but is listed": {3, []edit{onMember("cp-1", func(m *Member) { m.Voters = nil })}, "cp-1", true, othersStay},
		"its member was removed":               {3, []edit{on("worker", removed)}, "worker", true, ""},
		"no member has ever responded":         {3, []edit{on(all, unidentified)}, "worker", true, ""},
		"its member is none of the voters": {3, []edit{on("worker", unknownMember(health.MainEtcd))}, "worker", false,
			"etcd member new:2379 on worker has not listed the other members" + unchecked},
		"its member has another purpose": {3, []edit{without("cp-3"), on("worker", unknownMember(health.EventsEtcd))}, "worker", false,
			"member new:2379 of etcd for events on worker has not listed the other members" + unchecked},
		"a learner does not keep a worker": {3, []edit{on("dns-1", learner)}, "worker", true, ""},
		"an old report of a learner": {3, []edit{on("worker", learner), onMember("worker", func(m *Member) { m.Local = false }), on("worker", down)},
			"cp-1", true, othersStay},

		"a member at the name of its node": {3, []edit{watchedFromAfar("cp-1:2379", "e1")}, "cp-1", true, keepsTwo},
		"a member named after its node":    {3, []edit{watchedFromAfar("10.9.9.9:2379", "cp-1")}, "cp-1", true, keepsTwo},
		"such a member makes it a server": {3, []edit{watchedFromAfar("cp-1:2379", "e1"), on("cp-2", cordoned)}, "cp-1", false,
			"control plane node cp-2" + recently},
		"so does a member of its own": {3, []edit{on("worker", removed), on("worker", cordoned)}, "cp-1", false, "control plane node worker" + recently},
		"so do the files of one": {3, []edit{on("worker", func(n *Node) { n.HasEtcd = true }), on("worker", cordoned)}, "cp-1", false,
			"control plane node worker" + recently},
		"another server has only etcd": {3, []edit{on("cp-1 cp-2", noComponents)}, "cp-1", true, keepsTwo},

		"SQLite replaces etcd": {1, []edit{on("cp-1", noEtcd), on("cp-1", func(n *Node) { n.Datastore = "SQLite" }), on("dns-1 dns-2", noComponents)}, "worker", true,
			"not checked, because no agent has found them: cluster DNS"},
		"no DNS, and it is down": {3, []edit{on("dns-1 dns-2", noComponents), on("worker", down)}, "worker", true,
			"worker is down\nnot checked, because no agent has found them: cluster DNS"},
		"DNS may have moved to a node that is down": {3, []edit{on("dns-1 dns-2", broken(fault.DNS)), on("worker", down)}, "worker", false,
			"the pods of worker are not known, and no other node has a ready DNS server\nto accept this risk, add --accept=dns-outage"},
		"the other node with DNS is not ready": {3, []edit{on("dns-2", func(n *Node) { n.NotReady = true })}, "dns-1", false,
			"cluster DNS runs on dns-1, and is ready on no other node that is in service\nto accept this outage, add --accept=dns-outage"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(test.servers)
			for _, edit := range test.edits {
				edit(c)
			}
			answer := Judge(c, Question{Nodes: strings.Fields(test.stop)})
			if strings.HasPrefix(answer.Headline(), "YES") != test.canStop {
				t.Error(answer.Headline())
			}
			if diff := cmp.Diff(test.details, strings.Join(answer.Details("--accept"), "\n")); diff != "" {
				t.Errorf("-want +got:\n%s", diff)
			}
		})
	}
}

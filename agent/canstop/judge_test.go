package canstop

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

var now = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

// newCluster has healthy servers cp-1 and so on, each with a member of etcd, and the workers dns-1, dns-2 and worker.
func newCluster(servers int) *Cluster {
	c := &Cluster{Time: now}
	for i := range servers {
		n := Node{Name: fmt.Sprintf("cp-%d", i+1), Host: fmt.Sprintf("10.0.0.%d", i+1), IsServer: true, HasEtcd: true}
		n.KubernetesName = n.Name + ".example"
		n.Instances = map[fault.Name]bool{fault.APIServer: true, fault.Scheduler: true, fault.ControllerManager: true}
		n.Etcd = []Member{newMember(health.MainEtcd, i, servers)}
		uses(health.KubeletClient, n.Host)(&n)
		c.Nodes = append(c.Nodes, n)
	}
	for _, name := range []string{"dns-1", "dns-2"} {
		c.Nodes = append(c.Nodes, Node{Name: name, State: State{Instances: map[fault.Name]bool{fault.DNS: true}}})
	}
	c.Nodes = append(c.Nodes, Node{Name: "worker", KubernetesName: "worker.example"})
	uses(health.KubeletClient, health.AllServers)(c.find("worker"))
	return c
}

func newMember(purpose health.EtcdPurpose, index, size int) Member {
	first := health.EtcdID(1 + 100*len(purpose))
	m := Member{Address: fmt.Sprintf("10.0.0.%d:%d", index+1, 2379+len(purpose))}
	m.EtcdState = health.EtcdState{Purpose: purpose, Name: fmt.Sprintf("e%d", index+1), ID: first + health.EtcdID(index), Local: true, Responds: true, HasLeader: true, Reads: true}
	for i := range size {
		m.Voters = append(m.Voters, first+health.EtcdID((i+index)%size))
	}
	return m
}

type edit func(*Cluster)

func on(names string, change func(*Node)) edit {
	return func(c *Cluster) {
		for name := range strings.FieldsSeq(names) {
			change(c.find(name))
		}
	}
}

func without(name string) edit {
	return func(c *Cluster) {
		c.Nodes = slices.DeleteFunc(c.Nodes, func(n Node) bool { return n.Name == name })
		c.WithoutAgent = append(c.WithoutAgent, name)
	}
}

func down(n *Node)         { n.IsDown, n.Silence = true, "is down" }
func hangs(n *Node)        { n.Silence = "cannot be asked" }
func cordoned(n *Node)     { cordonedFor(lastingCordon - 1)(n) }
func missesThird(n *Node)  { n.Etcd[0].Unreached = []health.EtcdID{3} }
func killed(n *Node)       { n.Etcd[0].Responds, n.Etcd[0].Reads = false, false }
func unidentified(n *Node) { n.Etcd[0].EtcdState = health.EtcdState{Local: true} }
func noEtcd(n *Node)       { n.Etcd, n.HasEtcd = nil, false }
func noComponents(n *Node) { n.Instances = nil }
func oldAgent(n *Node) {
	*n = Node{Name: n.Name, Unchecked: true, IsTooOld: true, Silence: "is too old"}
}
func learner(n *Node) {
	n.Etcd = []Member{{EtcdState: health.EtcdState{ID: 9, Name: "new", Local: true, Learner: true, Responds: true}}}
}

func cordonedFor(age time.Duration) func(*Node) {
	return func(n *Node) { n.Maintenance, n.CordonedSince = "cordoned", now.Add(-age) }
}

// uses gives a node one client, whose endpoint leads to some hosts.
func uses(client health.Client, hosts ...string) func(*Node) {
	return func(n *Node) { n.Uses = []health.Use{{Client: client, Endpoint: "endpoint:1", Hosts: hosts}} }
}

func broken(component fault.Name) func(*Node) {
	return func(n *Node) { n.Instances[component] = false }
}

// watchesAll gives a node the three members as configured endpoints.
func watchesAll(n *Node) {
	for i := range 3 {
		m := newMember(health.MainEtcd, i, 3)
		m.Local = false
		n.Etcd = append(n.Etcd, m)
	}
}

func withEventsCluster(c *Cluster) {
	for i := range 3 {
		c.Nodes[i].Etcd = slices.Insert(c.Nodes[i].Etcd, 0, newMember(health.EventsEtcd, i, 3))
	}
}

func kindsOf(a Answer) string {
	var kinds []string
	for _, r := range a.Reasons {
		kinds = append(kinds, string(r.Kind))
	}
	return strings.Join(distinct(kinds), " ")
}

func TestJudge(t *testing.T) {
	const yes, all = "", "cp-1 cp-2 cp-3"
	for name, test := range map[string]struct {
		servers     int
		edits       []edit
		stop        string
		kinds, text string
	}{
		"one of three":                {3, nil, "cp-1", yes, "etcd keeps 2 of its 3 members, and needs 2"},
		"two of three":                {3, nil, "cp-1 cp-2", "quorum", "needs 2 of its 3 members, and would keep 1"},
		"two of four":                 {4, nil, "cp-1 cp-2", "quorum", "needs 3"},
		"two of five":                 {5, nil, "cp-1 cp-2", yes, "keeps 3"},
		"all":                         {3, nil, all, "last-instance quorum", "no other node has a ready scheduler"},
		"one of one":                  {1, nil, "cp-1", "control-plane-outage", "--accept=control-plane-outage"},
		"one of two":                  {2, nil, "cp-1", "control-plane-outage", "needs both"},
		"one of two, the other down":  {2, []edit{on("cp-2", down)}, "cp-1", "control-plane-outage degraded last-instance", "cp-2 is down"},
		"k3s with SQLite":             {1, []edit{on("cp-1", noEtcd)}, "cp-1", "control-plane-outage", "cp-1 has the only API server"},
		"managed":                     {0, nil, "dns-1", yes, "no agent has found them: etcd, API server, scheduler and controller manager"},
		"another member is killed":    {3, []edit{on("cp-2", killed)}, "cp-1", "degraded quorum", "etcd member e2 on cp-2 does not respond"},
		"its own member is killed":    {3, []edit{on("cp-1", killed)}, "cp-1", yes, ""},
		"its own is unidentified":     {3, []edit{on("cp-1", unidentified)}, "cp-1", yes, ""},
		"two are unidentified":        {5, []edit{on("cp-1 cp-2", unidentified)}, "cp-1", "no-data", "no agent reports"},
		"all are unidentified":        {3, []edit{on(all, unidentified)}, "cp-1", "no-data", "has not listed"},
		"catching up":                 {3, []edit{on("cp-2", func(n *Node) { n.Etcd[0].CatchingUp = true })}, "cp-1", "degraded quorum", "is catching up"},
		"peers are not connected":     {3, []edit{on("cp-2", missesThird)}, "cp-1", "degraded", "does not reach e3"},
		"a peer does not reach it":    {3, []edit{on("cp-2", func(n *Node) { n.Etcd[0].Unreached = []health.EtcdID{1} })}, "cp-1", yes, ""},
		"a member has its own list":   {3, []edit{on("cp-2", func(n *Node) { n.Etcd[0].Voters = []health.EtcdID{2} })}, "cp-1", "degraded quorum", "lists other members"},
		"a learner has no vote":       {2, []edit{on("worker", learner)}, "cp-1", "control-plane-outage degraded", "is a learner"},
		"the learner itself":          {3, []edit{on("worker", learner)}, "worker", yes, ""},
		"a member has no agent":       {3, []edit{without("cp-3")}, "cp-1", "no-data quorum", "no agent reports on etcd member 3"},
		"but another agent checks it": {3, []edit{without("cp-3"), on("worker", watchesAll)}, "cp-1", yes, ""},
		"reports are no votes":        {3, []edit{on("worker dns-1", watchesAll)}, "cp-1 cp-2", "quorum", "would keep 1"},
		"members found by address":    {3, []edit{on(all, noEtcd), on("worker", watchesAll)}, "cp-1 cp-2", "quorum", ""},
		"etcd is not checked":         {3, []edit{on(all, func(n *Node) { n.Etcd = nil })}, "cp-1", "no-data", "has a member of etcd"},
		"two clusters":                {3, []edit{withEventsCluster}, "cp-1", yes, "etcd for events keeps 2"},
		"one of two clusters":         {3, []edit{withEventsCluster, on("cp-3", killed)}, "cp-1", "degraded quorum", "etcd for events would lose"},
		"hosts of external etcd":      {3, []edit{on(all, noComponents), on("cp-3", down)}, "cp-1", "degraded quorum", ""},
		"servers of external etcd":    {3, []edit{on(all, noEtcd)}, "cp-1 cp-2", yes, "no agent has found them: etcd"},
		"the last ready API server":   {2, []edit{on("cp-1 cp-2", noEtcd), on("cp-2", broken(fault.APIServer))}, "cp-1", "degraded last-instance", "ready API server"},
		"a scheduler is not back":     {3, []edit{on("cp-2", broken(fault.Scheduler))}, "cp-1", "degraded", "the scheduler on cp-2 is not ready"},
		"another of five is down":     {5, []edit{on("cp-2", down)}, "cp-1", "degraded", "cp-2 is down"},
		"and is named, too":           {5, []edit{on("cp-2", down)}, "cp-1 cp-2", yes, ""},
		"another is cordoned":         {3, []edit{on("cp-2", cordoned)}, "cp-1", "degraded", "cp-2 is cordoned"},
		"another is not ready":        {3, []edit{on("cp-2", func(n *Node) { n.NotReady = true })}, "cp-1", "degraded", "as ready"},
		"another hangs":               {3, []edit{on("cp-2", hangs)}, "cp-1", "degraded no-data quorum", ""},
		"another has an old agent":    {3, []edit{on("cp-2", oldAgent)}, "cp-1", "no-data quorum", "too old"},
		"it is cordoned itself":       {3, []edit{on("cp-1", cordoned)}, "cp-1", yes, ""},
		"it is down itself":           {3, []edit{on("cp-1", down)}, "cp-1", yes, "cp-1 is down"},
		"it hangs itself":             {3, []edit{on("worker", hangs)}, "worker", "no-data", ""},
		"its checks are off":          {0, []edit{on("worker", func(n *Node) { n.Unchecked = true })}, "worker", "no-data", "is off"},
		"a worker is down":            {3, []edit{on("worker", down)}, "cp-1", yes, ""},
		"worker, a server is down":    {3, []edit{on("cp-1", down)}, "worker", yes, ""},
		"worker, no quorum":           {3, []edit{on(all, killed)}, "worker", "degraded quorum", ""},
		"worker, no API server":       {1, []edit{on("cp-1", broken(fault.APIServer))}, "worker", "last-instance", "no API server is ready"},
		"worker, only old servers":    {3, []edit{on(all, oldAgent)}, "worker", "no-data", ""},
		"all DNS servers":             {3, nil, "dns-1 dns-2", "dns-outage", ""},
		"other DNS is not ready":      {3, []edit{on("dns-2", broken(fault.DNS))}, "dns-1", "dns-outage", ""},
		"other DNS is cordoned":       {3, []edit{on("dns-2", cordoned)}, "dns-1", "dns-outage", ""},
		"other DNS is down":           {3, []edit{on("dns-2", down)}, "dns-1", "dns-outage", ""},
		"DNS is broken elsewhere":     {3, []edit{on("dns-1 dns-2", broken(fault.DNS))}, "worker", yes, ""},
		"no pods are known":           {0, []edit{on("worker dns-1 dns-2", func(n *Node) { n.PodsUnknown = true })}, "worker", "no-data", ""},
		"its name in Kubernetes":      {3, nil, "worker.example", yes, ""},
		"a typo":                      {3, nil, "worker cp1", "unknown-node", `no node is called "cp1"`},
		"it has no agent":             {3, []edit{without("cp-1")}, "cp-1", "unknown-node", "has no agent"},
		"it was cloned":               {3, []edit{func(c *Cluster) { c.Duplicates = []string{"worker"} }}, "worker", "no-data", ""},
		"a partition":                 {3, []edit{func(c *Cluster) { c.OtherSide = []string{"a", "b"} }}, "worker", "partition", "a and b"},
		"the agent has not joined":    {0, []edit{func(c *Cluster) { c.Incomplete = "no seed answers" }}, "worker", "no-data", ""},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(test.servers)
			for _, edit := range test.edits {
				edit(c)
			}
			q := Question{Nodes: strings.Fields(test.stop)}
			answer := Judge(c, q)
			details := strings.Join(answer.Details("--accept"), "\n")
			if answer.CanStop != (test.kinds == yes) || kindsOf(answer) != test.kinds || !strings.Contains(details, test.text) {
				t.Errorf("%s (%s)\n%s\nwant %q with %q", answer.Headline(), kindsOf(answer), details, test.kinds, test.text)
			}
			q.Accept = []Risk{ControlPlaneRisk, DNSRisk}
			want := test.kinds == yes || Reason{Kind: Kind(test.kinds)}.isOutage() || strings.HasSuffix(details, "=dns-outage")
			if got := Judge(c, q); got.CanStop != want {
				t.Errorf("with accepted outages: %+v", got)
			}
		})
	}
}

func TestParseQuestion(t *testing.T) {
	for _, nodes := range [][]string{{"b,a", "b"}, {"a, b"}, {"a b"}, {"a", ",", "b"}, {"a # first", "b"}, {"node/a\r\nnode/b\n", "a"}} {
		q, err := ParseQuestion(nodes, []string{"dns-outage, control-plane-outage"})
		if err != nil || !slices.Equal(q.Nodes, []string{"a", "b"}) || !slices.Equal(q.Accept, []Risk{ControlPlaneRisk, DNSRisk}) {
			t.Errorf("%q: got %v, %v", nodes, q, err)
		}
	}
	for _, nodes := range [][]string{{""}, {"a", " "}, {","}, {"# a"}, {"node/"}} {
		if q, err := ParseQuestion(nodes, nil); err == nil {
			t.Errorf("%q lacks a name, but is read as %q", nodes, q.Nodes)
		}
	}
	var many []string
	for i := range maxNodes + 1 {
		many = append(many, fmt.Sprint("n", i))
	}
	for _, nodes := range [][]string{many, {strings.Repeat("n", maxName+1)}} {
		if _, err := ParseQuestion(nodes, nil); err == nil {
			t.Errorf("%q is beyond the limits", nodes)
		}
	}
	if q, err := ParseQuestion(nil, nil); err != nil || len(q.Nodes) > 0 {
		t.Errorf("without nodes: got %v, %v", q, err)
	}
	if _, err := ParseQuestion(nil, []string{"quorum"}); err == nil {
		t.Error("the loss of the quorum is accepted")
	}
}

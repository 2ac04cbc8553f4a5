package canstop

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

func hasAddress(address string) func(*Node) { return func(n *Node) { n.Addresses = []string{address} } }

func kubeletUses(hosts ...string) edit { return on("worker", uses(health.KubeletClient, hosts...)) }

func standsBy(isOfAPI bool) func(*Node) {
	return func(n *Node) { n.VirtualAddresses = map[string]bool{"10.0.0.100": isOfAPI} }
}

func judgeEdited(servers int, edits []edit, stop string, accept ...Risk) Answer {
	c := newCluster(servers)
	for _, edit := range edits {
		edit(c)
	}
	return Judge(c, Question{Nodes: strings.Fields(stop), Accept: accept})
}

func TestWhoIsUsed(t *testing.T) {
	const (
		accept  = "\nto accept this outage, add --accept=control-plane-outage"
		cutOff  = "kubelet on worker reaches the API server only through endpoint:1, which leads to "
		last    = "no other node is known to be able to take over 10.0.0.100, the address of the API, from "
		unknown = "endpoint:1 must then lead to another API server, which no agent can confirm"
	)
	for name, test := range map[string]struct {
		edits   []edit
		stop    string
		canStop bool
		details string // without what remains
	}{
		"its address in the mesh": {[]edit{on("cp-1 cp-2 worker", uses(health.KubeletClient, "10.0.0.1"))}, "cp-1", false,
			"kubelet on cp-2 and worker reaches the API server only through endpoint:1, which leads to cp-1" + accept},
		"that of another server": {[]edit{kubeletUses("10.0.0.1")}, "cp-3", true, ""},
		"its user stops, too":    {[]edit{kubeletUses("10.0.0.1")}, "cp-1 worker", true, ""},
		"its user is down":       {[]edit{kubeletUses("10.0.0.1"), on("worker", down)}, "cp-1", true, ""},
		"its user was not asked": {[]edit{kubeletUses("10.0.0.1"), on("worker", hangs)}, "cp-1", false, cutOff + "cp-1" + accept},
		"both address families":  {[]edit{kubeletUses("10.0.0.1", "fd00::1"), on("cp-1", hasAddress("FD00:0::1"))}, "cp-1", false, cutOff + "cp-1" + accept},
		"its name":               {[]edit{kubeletUses("cp-1.example")}, "cp-1", false, cutOff + "cp-1" + accept},
		"one of two":             {[]edit{kubeletUses("10.0.0.1", "10.0.0.2")}, "cp-1", true, ""},
		"both of two":            {[]edit{kubeletUses("10.0.0.1", "10.0.0.2")}, "cp-1 cp-2", false, cutOff + "cp-1 and cp-2" + accept},
		"itself as the other":    {[]edit{on("cp-2", uses(health.SchedulerClient, "10.0.0.1", "::1"))}, "cp-1", true, ""},

		"a worker is the load balancer": {[]edit{kubeletUses("dns-1")}, "dns-1", false, cutOff + "dns-1" + accept},
		"the other balancer is down":    {[]edit{kubeletUses("cp-1", "dns-1"), on("dns-1", down)}, "cp-1", false, cutOff + "cp-1 and dns-1"},
		"it is cut off already":         {[]edit{kubeletUses("dns-1"), on("dns-1", down)}, "cp-1", true, ""},

		"a virtual address":          {[]edit{kubeletUses("10.0.0.100")}, "cp-1", true, unknown},
		"that servers advertise":     {[]edit{kubeletUses("10.0.0.100"), on("cp-1 cp-2 cp-3", hasAddress("10.0.0.100"))}, "cp-1", true, unknown},
		"a proxy that is not known":  {[]edit{kubeletUses()}, "cp-1", true, unknown},
		"a worker does not need it":  {[]edit{kubeletUses()}, "dns-1", true, ""},
		"a host of etcd is no guess": {[]edit{on("cp-2", uses(health.EtcdClient, "10.9.9.9"))}, "cp-1", true, ""},
		"agents of 0.3.0": {[]edit{on("cp-2 worker", func(n *Node) { n.Uses = nil }), on("cp-2", func(n *Node) { n.KubernetesName = "" })}, "cp-1", true,
			"not checked, because no agent reports it: which addresses the programs on cp-2 and worker use to reach the control plane"},

		"keepalived has a standby":  {[]edit{kubeletUses("10.0.0.100"), on("cp-1 cp-2", standsBy(false))}, "cp-1", true, unknown},
		"it has none":               {[]edit{kubeletUses("10.0.0.100"), on("cp-1", standsBy(false))}, "cp-1", false, last + "cp-1" + accept},
		"the standby stops, too":    {[]edit{kubeletUses("10.0.0.100"), on("cp-1 cp-2", standsBy(false))}, "cp-1 cp-2", false, last + "cp-1 and cp-2" + accept},
		"the standby is down":       {[]edit{kubeletUses("10.0.0.100"), on("cp-1 dns-1", standsBy(false)), on("dns-1", down)}, "cp-1", false, last + "cp-1"},
		"an address of another use": {[]edit{on("cp-1", standsBy(false))}, "cp-1", true, ""},
		"kube-vip has no standby":   {[]edit{on("cp-1", standsBy(true))}, "cp-1", false, last + "cp-1" + accept},
		"the standby may have 0.3.0": {[]edit{on("cp-1", standsBy(true)), on("cp-2", func(n *Node) { n.Uses = nil })}, "cp-1", true,
			"not checked, because no agent reports it: which addresses the programs on cp-2 use to reach the control plane"},

		"one member of etcd": {[]edit{on("cp-2", uses(health.EtcdClient, "10.1.0.1")), onMember("cp-1", func(m *Member) { m.Address = "10.1.0.1:2379" })}, "cp-1", false,
			"kube-apiserver on cp-2 reaches etcd only through endpoint:1, which leads to cp-1" + accept},
	} {
		t.Run(name, func(t *testing.T) {
			answer := judgeEdited(5, test.edits, test.stop)
			lines := slices.DeleteFunc(answer.Details("--accept"), func(line string) bool {
				return strings.HasPrefix(line, "etcd keeps") || strings.Contains(line, "stays ready")
			})
			if diff := cmp.Diff(test.details, strings.Join(lines, "\n")); diff != "" || answer.CanStop != test.canStop {
				t.Errorf("%s (-want +got):\n%s", answer.Headline(), diff)
			}
		})
	}
}

func TestAcceptedOutagePromisesNoComponent(t *testing.T) {
	answer := judgeEdited(3, []edit{on("cp-2 cp-3", uses(health.EtcdClient, "10.0.0.1"))}, "cp-1", ControlPlaneRisk)
	want := []string{
		"accepted: kube-apiserver on cp-2 and cp-3 reaches etcd only through endpoint:1, which leads to cp-1",
		"etcd keeps 2 of its 3 members, and needs 2",
	}
	if diff := cmp.Diff(want, answer.Details("")); diff != "" || !answer.CanStop {
		t.Errorf("%s (-want +got):\n%s", answer.Headline(), diff)
	}
}

// A state that can last in a healthy cluster names what accepts it. A fault or a maintenance cannot be accepted.
func TestWhatEndsANo(t *testing.T) {
	const all, yes, waiting = "cp-1 cp-2 cp-3", "yes", "waiting"
	always := cordonedFor(lastingCordon)
	undated := func(n *Node) { n.Maintenance = "cordoned" }
	notReady := func(n *Node) { n.NotReady = true }
	for name, test := range map[string]struct {
		edits      []edit
		stop, want string
	}{
		"servers are always cordoned": {[]edit{on(all, always)}, "cp-1", yes},
		"so is the other DNS server":  {[]edit{on("dns-2", always)}, "dns-1", yes},
		"cordoned minutes ago":        {[]edit{on(all, always), on("cp-2", cordonedFor(5*time.Minute))}, "cp-1", waiting},
		"cordoned, and not ready":     {[]edit{on(all, always), on("cp-2", notReady)}, "cp-1", waiting},
		"cordoned, and starting":      {[]edit{on(all, always), on("cp-2", func(n *Node) { n.Maintenance = "starting" })}, "cp-1", waiting},
		"a DNS server shuts down":     {[]edit{on("dns-2", always), on("dns-2", func(n *Node) { n.Maintenance = "shutting down" })}, "dns-1", "dns-outage"},
		"a cordon without a time":     {[]edit{on(all, undated)}, "cp-1", "cordoned"},
		"that of a DNS server":        {[]edit{on("dns-2", undated)}, "dns-1", "dns-outage"},

		"a learner":                  {[]edit{on("worker", learner)}, "cp-1", "learner"},
		"a server without a Node":    {[]edit{on("cp-2", notReady), on("cp-2", func(n *Node) { n.KubernetesName = "" })}, "cp-1", "unchecked"},
		"a member without an agent":  {[]edit{without("cp-3")}, "cp-1", "unchecked"},
		"that member is down":        {[]edit{without("cp-3"), on("cp-1", missesThird)}, "cp-1", waiting},
		"another one is down":        {[]edit{without("cp-3"), on("cp-2", killed)}, "cp-1", waiting},
		"a node without an agent":    {[]edit{without("worker")}, "worker", "unchecked"},
		"it may be a server":         {[]edit{without("cp-1"), on("cp-2", down)}, "cp-1", waiting},
		"etcd is not checked":        {[]edit{on(all, func(n *Node) { n.Etcd = nil })}, "cp-1", "unchecked"},
		"etcd lists no members":      {[]edit{on(all, unidentified)}, "cp-1", "unchecked"},
		"its checks are off":         {[]edit{on("worker", func(n *Node) { n.Unchecked = true })}, "worker", "unchecked"},
		"its agent is too old":       {[]edit{on("worker", oldAgent)}, "worker", "unchecked"},
		"another agent is too old":   {[]edit{on("cp-2", oldAgent)}, "cp-1", "unchecked"},
		"another agent hangs":        {[]edit{on("worker", hangs)}, "worker", waiting},
		"pods cannot be listed":      {[]edit{on("worker dns-1 dns-2", func(n *Node) { n.PodsUnknown = true })}, "worker", "dns-outage"},
		"several risks are combined": {[]edit{on(all, undated), kubeletUses("cp-1")}, "cp-1", "control-plane-outage,cordoned"},
	} {
		t.Run(name, func(t *testing.T) {
			answer := judgeEdited(3, test.edits, test.stop)
			details := strings.Join(answer.Details("--accept"), "\n")
			_, got, isOffered := strings.Cut(details, "--accept=")
			accept := Risks()
			switch {
			case answer.CanStop:
				got = yes
			case isOffered:
				accept = []string{got}
			default:
				got = waiting
			}
			if got != test.want {
				t.Fatalf("got %s, want %s:\n%s", got, test.want, details)
			}
			q, err := ParseQuestion(nil, accept)
			if accepted := judgeEdited(3, test.edits, test.stop, q.Accept...); err != nil || accepted.CanStop == (got == waiting) {
				t.Errorf("with %v: %+v, %v", accept, accepted, err)
			}
		})
	}
}

func TestSingleInstance(t *testing.T) {
	for name, test := range map[string]struct {
		servers int
		edits   []edit
		stop    string
		canStop bool
	}{
		"the only server":        {1, []edit{kubeletUses("10.0.0.1")}, "cp-1", true},
		"the only DNS server":    {3, []edit{on("dns-2", noComponents)}, "dns-1", true},
		"one of two servers":     {2, nil, "cp-1", false},
		"all use one of three":   {3, []edit{kubeletUses("10.0.0.1")}, "cp-1", false},
		"other DNS is not ready": {3, []edit{on("dns-2", broken(fault.DNS))}, "dns-1", false},
		"the only host of etcd":  {1, []edit{on("cp-1", noComponents)}, "cp-1", false},
	} {
		if answer := judgeEdited(test.servers, test.edits, test.stop, SingleInstance); answer.CanStop != test.canStop {
			t.Errorf("%s: %+v", name, answer)
		}
	}
}

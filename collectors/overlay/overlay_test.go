package overlay

import (
	"errors"
	"net"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/collectors/check/peerprobe"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/network/probepod"
	"github.com/grapevine-mesh/grapevine/test/need"
	"github.com/grapevine-mesh/grapevine/test/netsim"
	"github.com/grapevine-mesh/grapevine/test/try"
)

func TestMain(m *testing.M) { checktest.Main(m, Check) }

func quickSettings() *settings {
	s := Check.Settings().(*settings)
	s.AnswerTimeout = 2 * time.Second
	s.Thresholds.RoundTrip = check.Latency{} // the machine may be slow
	return s
}

// TestTunnel breaks the tunnel between nodes that reach each other.
func TestTunnel(t *testing.T) {
	h := netsim.NeedHosts(t, netsim.HostsOptions{Count: 4, Overlay: true})
	n1, n2, n3, n4 := h.Host(1), h.Host(2), h.Host(3), h.Host(4)
	for _, host := range []*netsim.Host{n1, n2, n3} {
		checktest.Respond(t, host)
	}
	stop4 := checktest.Respond(t, n4)
	c := checktest.On(t, quickSettings(), n1, n2, n3, n4)
	got := c.Healthy(t)
	for _, subject := range []string{"n1", "n2", "n3", "n4"} {
		got.Expect(subject, health.OK)
	}

	h.DropOverlay(1, 2)
	got = c.Until(t, "only n2 is lost", func(s checktest.Seen) bool {
		return s.Is("n2", health.Critical, "pod network to n2 loses 100 % of the packets: 10 of 10 to 10.244.2.0, 10 on the way there and 0 on the way back") && s.Is("n3", health.OK) && s.Is("n1", health.OK)
	})
	if v := got.Verdict("n2"); v.Findings[0].RuledOut[0] != "host-network" {
		t.Errorf("%+v", v)
	}
	got.Has(1, "loss_ratio", "n2")
	h.Heal()
	h.DropOverlay(2, 1)
	c.Await(t, "n2", health.Critical, "10 of 10 to 10.244.2.0, 0 on the way there and 10 on the way back")
	h.Heal()
	h.Link(1, 2, netsim.Link{Drop: checktest.EverySecondRequest()})
	c.Await(t, "n2", health.Critical, "loses 50 % of the packets: 5 of 10 to 10.244.2.0, 5 on the way there and 0 on the way back")
	h.Heal()

	// Other checks report what is not a fault of the pod network. A node may have no pod network.
	stop4()
	h.Link(1, 2, netsim.Link{Cut: true})
	c.Mesh.Others[1].Overlay = nil
	got = c.Await(t, "n4", health.Unknown, "cannot be tested: nothing listens on its echo port 7998 at 10.244.4.0")
	v := got.Expect("n2", health.Unknown, "cannot be tested: n2 does not respond over the host network either")
	if v.Findings[0].Blamed[0].String() != "host-network n2" {
		t.Errorf("%+v", v)
	}
	if v := got.Verdict("n3"); v.Subject != "" {
		t.Errorf("a node without a pod network: %+v", v)
	}
	h.Heal()

	c.Mesh.Others[1].Overlay = []netip.Addr{n3.Overlay}
	h.DropOverlay(1, 0)
	c.Await(t, "n1", health.Critical, "pod network of n1 reaches 0 of 2 nodes").
		Expect("n2", health.Unknown, "loses 100 %", "n1 does not reach most other nodes either")
	if err := n1.IP("link", "delete", "flannel.1"); err != nil {
		t.Fatal(err)
	}
	c.Await(t, "n1", health.Critical, "has lost its address")
}

// dropPackets adds a firewall rule to a host. heal removes it.
func dropPackets(t *testing.T, host *netsim.Host, hook, match string) (heal func()) {
	t.Helper()
	need.Cluster(t, "nft")
	run := func(rules string) {
		t.Helper()
		cmd := host.Command("nft", "-f", "-")
		cmd.Stdin = strings.NewReader(rules)
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("nft: %v: %s", err, out)
		}
	}
	run("table inet fault { chain fault { type filter hook " + hook + " priority -10; " + match + " drop; }; }")
	return func() { run("delete table inet fault") }
}

// TestProbePods drops packets between pods, while those between nodes pass, also in the pod network.
func TestProbePods(t *testing.T) {
	h := netsim.NeedHosts(t, netsim.HostsOptions{Count: 3, Overlay: true})
	n1, n2 := h.Host(1), h.Host(2)
	s := quickSettings()
	s.AnswerTimeout = time.Second
	c := checktest.On(t, s, n1, n2, h.Host(3))
	if facts := c.Run(t).Facts; len(facts) != 1 || facts[0].Name != health.Untested {
		t.Errorf("facts without probe pods: %v", facts)
	}
	var pods []*probepod.Pod
	for i := 1; i <= 3; i++ {
		addr, err := h.AddPod(i)
		if err != nil {
			t.Fatal(err)
		}
		pod, socket := checktest.ProbePod(t, addr, h.Host(i).PodSockets(addr))
		checktest.Respond(t, h.Host(i), pod)
		pods = append(pods, pod)
		if i == 1 {
			c.ProbePod = socket
		} else {
			c.Mesh.Others[i-2].Probe = pod.Addrs
		}
	}
	c.Until(t, "all is tested", func(s checktest.Seen) bool { return len(s.Facts) == 0 && s.Is("n2", health.OK) })
	for _, step := range []struct {
		name        string
		host        *netsim.Host
		hook, match string
		status      health.Status
		text        string
	}{
		{"the peer forwards nothing", n2, "forward", "", health.Critical, "10 of 10 to 10.244.2.12, 10 on the way there"},
		{"the peer forwards no TCP", n2, "forward", "ip protocol tcp", health.Critical, "carries UDP, but not TCP"},
		{"the peer protects its own ports", n2, "input", "ip saddr 10.244.0.0/16", health.OK, ""},
		{"this node forwards nothing", n1, "forward", "", health.Critical, "rule 1 of chain fault (table inet fault) drops"},
		{"a policy isolates the probe pod", n1, "forward", "ip saddr 10.244.1.11", health.Unknown, "reaches no other"},
	} {
		t.Log(step.name)
		heal := dropPackets(t, step.host, step.hook, step.match)
		c.Await(t, step.host.Name, step.status, step.text)
		heal()
	}

	testIsolatedPod(t, h, c, pods)

	t.Log("the node needs no address in the pod network while its pods work")
	try.Must(t, n1.IP("address", "add", "192.0.2.1/32", "dev", "lo"))
	s.Interface = "lo"
	other := checktest.On(t, s, n1)
	other.Mesh, other.ProbePod = c.Mesh, c.ProbePod
	other.Run(t)
	try.Must(t, n1.IP("address", "delete", "192.0.2.1/32", "dev", "lo"))
	other.Await(t, "n1", health.OK)

	t.Log("without a probe pod, other pods only excuse a silent node")
	peer := &c.Mesh.Others[1]
	peer.Pods, peer.Probe = peer.Probe, nil
	heal := dropPackets(t, h.Host(3), "forward", "")
	c.Await(t, "n3", health.OK)
	heal()
	dropPackets(t, h.Host(3), "input", "ip saddr 10.244.0.0/16")
	c.Until(t, "n3 is not tested", func(s checktest.Seen) bool { return s.Verdict("n3").Subject == "" })
}

// testIsolatedPod tells a network that drops the packets of all pods from policies. The nodes have no addresses in the
// pod network, and the agent starts while the packets are lost.
func testIsolatedPod(t *testing.T, h *netsim.Network, running *checktest.Remote, pods []*probepod.Pod) {
	n1 := h.Host(1)
	start := func() *checktest.Remote {
		s := quickSettings()
		s.AnswerTimeout = 400 * time.Millisecond
		s.Interface = "lo"
		c := &checktest.Remote{Node: n1.Name, Settings: s, Mesh: running.Mesh, ProbePod: running.ProbePod}
		c.Facts = health.Facts{{Name: health.ProbesLeave, Value: "true"}}
		c.Start(t, n1.Command)
		return c
	}
	isWatching := func(s checktest.Seen) bool { return slices.Equal(s.Unchanged, []string{"n2", "n3"}) }
	hasDecided := func(s checktest.Seen) bool {
		return !isWatching(s) && strings.Contains(s.Verdict("n1").Reason, "probe pod")
	}

	for policy, match := range map[string]string{"egress": "ip saddr 10.244.1.11", "ingress": "ip daddr 10.244.1.11"} {
		t.Log("a policy denies", policy)
		heals := []func(){dropPackets(t, n1, "forward", match)}
		for _, peer := range []*netsim.Host{h.Host(2), h.Host(3)} {
			heals = append(heals, dropPackets(t, peer, "forward", "ip saddr 10.244.1.11"))
		}
		c := start()
		c.Until(t, "the probes are watched", isWatching)
		if policy == "ingress" {
			conn, err := (&net.Dialer{Control: pods[1].Control}).Dial("udp4", "10.244.1.11:7998")
			try.Must(t, err)
			_, err = conn.Write([]byte("probe"))
			try.Must(t, err, conn.Close())
		}
		c.Until(t, "the policy is recognized", hasDecided).Expect("n1", health.Unknown, "reaches no other")
		if got := c.Run(t); isWatching(got) {
			t.Error("the watch has no pause")
		}
		for _, heal := range heals {
			heal()
		}
	}

	t.Log("the network drops the packets")
	h.DropOverlay(1, 0)
	c := start()
	got := c.Await(t, "n1", health.Critical, "reaches 0 of 2 nodes: the packets of its probe pod leave the node")
	if form := got.Verdict("n1").Form; form != fault.BetweenNodes || !slices.Contains(got.Facts, c.Facts[0]) {
		t.Errorf("form %q, facts %v", form, got.Facts)
	}
	c.Facts = health.Facts{}
	c.Run(t).Expect("n1", health.Unknown, "reaches no other")
	h.Heal()
}

func TestSettings(t *testing.T) {
	if _, err := Check.Settings().Start(checktest.Env()); !errors.Is(err, check.ErrAbsent) {
		t.Errorf("without a mesh: %v", err)
	}
	env := checktest.Env()
	env.Mesh = &checktest.Mesh{}
	s := quickSettings()
	s.Interface = "lo" // has only addresses that no other node reaches
	if _, err := s.Start(env); !errors.Is(err, check.ErrAbsent) || !strings.Contains(err.Error(), "no address on lo") {
		t.Errorf("wrong interface: %v", err)
	}
	for key, change := range map[string]func(*settings){
		"neighbours":      func(s *settings) { s.Neighbours = 0 },
		"packets":         func(s *settings) { s.Packets = 300 },
		"answer_timeout":  func(s *settings) { s.AnswerTimeout = 5 * time.Second },
		"address":         func(s *settings) { s.Address = "10.244.1.0/24" },
		"thresholds.loss": func(s *settings) { s.Thresholds.Loss.Critical = 2 },
		"interval":        func(s *settings) { s.Interval = 0 },
	} {
		s := quickSettings()
		change(s)
		var wrong *check.SettingError
		if err := check.Validate(s); !errors.As(err, &wrong) || wrong.Key != key {
			t.Errorf("%s: %v", key, err)
		}
	}
	s = quickSettings()
	s.Address = "10.244.1.0"
	if addrs := Addresses(s); len(addrs) != 1 || addrs[0].String() != s.Address {
		t.Errorf("with a configured address: %v", addrs)
	}
}

// TestLostAddress has no peers, and an interface without an address in the pod network.
func TestLostAddress(t *testing.T) {
	for name, c := range map[string]struct {
		hadAddress bool
		status     health.Status
		text       string
	}{
		"it never had one": {false, health.OK, ""},
		"it had one":       {true, health.Critical, "pod network of test has lost its address: none on lo"},
	} {
		t.Run(name, func(t *testing.T) {
			s := quickSettings()
			s.Interface = "lo"
			env := checktest.Env()
			env.Mesh = &checktest.Mesh{}
			checker := &checker{settings: s, env: env, network: &peerprobe.Network{Name: "pod network", Fault: fault.OverlayKind}, hadAddress: c.hadAddress}
			checktest.Of(checker.run, time.Minute).Run(t).Expect("test", c.status, c.text)
		})
	}
}

package dns

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/network/probepod"
	"github.com/grapevine-mesh/grapevine/test/real"
)

const (
	apiName    = "kubernetes.default.svc.cluster.local."
	apiAddress = "10.96.0.1"
	outside    = "example.com."
)

// handler returns the response to a query, or nil if there is none.
type handler func(query *dns.Msg, udp bool) *dns.Msg

// serve starts a server on the protocols "udp", "tcp" or both.
func serve(t *testing.T, protocols string, handle handler) netip.AddrPort {
	t.Helper()
	return serveAt(t, "127.0.0.1", protocols, handle)
}

// serveAt shuts down the server of a protocol that is not to be served, so that the port is closed.
func serveAt(t *testing.T, ip, protocols string, handle handler, firewalls ...func(testing.TB, syscall.Conn)) netip.AddrPort {
	t.Helper()
	var config net.ListenConfig
	config.SetMultipathTCP(false) // it has no filters
	port, err := real.FreePort()  // the kernel would choose one that may be in use for UDP
	if err != nil {
		t.Fatal(err)
	}
	listener, err := config.Listen(t.Context(), "tcp", fmt.Sprint(ip, ":", port))
	if err != nil {
		t.Fatal(err)
	}
	addr := listener.Addr().(*net.TCPAddr).AddrPort()
	packets, err := net.ListenPacket("udp", addr.String())
	if err != nil {
		t.Fatal(err)
	}
	for _, firewall := range firewalls {
		firewall(t, listener.(*net.TCPListener))
		firewall(t, packets.(*net.UDPConn))
	}
	for protocol, s := range map[string]*dns.Server{"udp": {PacketConn: packets}, "tcp": {Listener: listener}} {
		started := make(chan struct{})
		s.NotifyStartedFunc = func() { close(started) }
		s.Handler = dns.HandlerFunc(func(w dns.ResponseWriter, query *dns.Msg) {
			if reply := handle(query, protocol == "udp"); reply != nil {
				_ = w.WriteMsg(reply)
			}
		})
		go func() { _ = s.ActivateAndServe() }()
		<-started
		if strings.Contains(protocols, protocol) {
			t.Cleanup(func() { _ = s.Shutdown() })
		} else if err := s.Shutdown(); err != nil {
			t.Fatal(err)
		}
	}
	return addr
}

// zone answers with the address of each name, and with NXDOMAIN for others.
func zone(addresses map[string]string) handler {
	return func(query *dns.Msg, _ bool) *dns.Msg {
		q := query.Question[0]
		ip, known := addresses[q.Name]
		if !known {
			return new(dns.Msg).SetRcode(query, dns.RcodeNameError)
		}
		reply := new(dns.Msg).SetReply(query)
		header := dns.RR_Header{Name: q.Name, Rrtype: q.Qtype, Class: dns.ClassINET}
		switch ip := net.ParseIP(ip); {
		case ip == nil:
		case q.Qtype == dns.TypeA && ip.To4() != nil:
			reply.Answer = []dns.RR{&dns.A{Hdr: header, A: ip}}
		case q.Qtype == dns.TypeAAAA && ip.To4() == nil:
			reply.Answer = []dns.RR{&dns.AAAA{Hdr: header, AAAA: ip}}
		}
		return reply
	}
}

var healthy = zone(map[string]string{apiName: apiAddress, outside: "192.0.2.7", "localhost.": "127.0.0.1"})

// healthyExcept changes the responses of a healthy server.
func healthyExcept(change func(*dns.Msg)) handler {
	return func(query *dns.Msg, udp bool) *dns.Msg {
		reply := healthy(query, udp)
		change(reply)
		return reply
	}
}

// fail responds with a code and no addresses.
func fail(rcode int) handler {
	return healthyExcept(func(m *dns.Msg) {
		m.Rcode = rcode
		m.Answer = nil
	})
}

// lenientSettings have no limits that a busy test machine would reach.
func lenientSettings(clusterDNS ...netip.AddrPort) *settings {
	s := Check.Settings().(*settings)
	s.ClusterDNS = clusterDNS
	s.QueryTimeout = 2 * time.Second
	s.Thresholds = thresholds{}
	return s
}

func TestServers(t *testing.T) {
	var queries atomic.Int32
	truncated := func(query *dns.Msg, udp bool) *dns.Msg {
		response := healthy(query, udp)
		if udp {
			response.Truncated = true
			response.Answer = nil
		}
		return response
	}
	cases := map[string]struct {
		server netip.AddrPort
		status health.Status
		reason string
	}{
		"healthy":               {serve(t, "udp tcp", healthy), health.OK, ""},
		"IPv6 only":             {serve(t, "udp tcp", zone(map[string]string{apiName: "fd00::1", outside: "192.0.2.7"})), health.OK, ""},
		"truncated":             {serve(t, "udp tcp", truncated), health.OK, ""},
		"truncated without TCP": {serve(t, "udp", truncated), health.Critical, "truncates its answer and does not use TCP: connection refused"},
		"no TCP":                {serve(t, "udp", healthy), health.Warning, "answers over UDP, but not over TCP: large answers fail, connection refused"},
		"no UDP":                {serve(t, "tcp", healthy), health.Critical, "answers over TCP, but not over UDP: connection refused"},
		"dead":                  {serve(t, "", healthy), health.Critical, "does not answer: connection refused"},
		"silent":                {serve(t, "udp tcp", func(*dns.Msg, bool) *dns.Msg { return nil }), health.Critical, "does not answer: no answer within"},
		"NXDOMAIN":              {serve(t, "udp tcp", fail(dns.RcodeNameError)), health.Critical, "does not resolve names of the cluster: NXDOMAIN for " + apiName},
		"SERVFAIL":              {serve(t, "udp tcp", fail(dns.RcodeServerFailure)), health.Critical, "SERVFAIL for " + apiName},
		"an empty answer":       {serve(t, "udp tcp", fail(dns.RcodeSuccess)), health.Critical, "an empty answer for " + apiName},
		"of another cluster":    {serve(t, "udp tcp", zone(map[string]string{apiName: "10.6.6.6", outside: "192.0.2.7"})), health.Critical, "returns a wrong address: 10.6.6.6 for " + apiName + ", not [10.96.0.1 fd00::1]"},
		"another question":      {serve(t, "udp tcp", healthyExcept(func(m *dns.Msg) { m.Question[0].Name = "elsewhere." })), health.Critical, "does not answer: what it sends is not an answer"},
		"an echo":               {serve(t, "udp tcp", func(query *dns.Msg, _ bool) *dns.Msg { return query }), health.Critical, "does not answer: what it sends is not an answer"},
		"no DNS at all":         {garbage(t), health.Critical, "does not answer: what it sends is not an answer"},
		"one of two endpoints is dead": {serve(t, "udp tcp", func(query *dns.Msg, udp bool) *dns.Msg {
			if !udp && queries.Add(1)%2 == 1 {
				return nil
			}
			return healthy(query, udp)
		}), health.Warning, "answers only some of the queries: no answer within"},
	}
	s := lenientSettings()
	s.ClusterDomain = "cluster.local"
	for _, c := range cases {
		s.ClusterDNS = append(s.ClusterDNS, c.server)
	}
	checker := &checker{settings: s, env: checktest.Node(t, nil), knowsOutside: map[string]bool{}, discovery: discovery{apiServerIPs: []string{apiAddress, "fd00::1"}}}
	got := checktest.Of(checker.run, s.Timeout).Run(t)
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			v := got.Expect(c.server.String(), c.status, "", c.reason)
			if up, _ := got.Value("dns_up", c.server.String()); up == 1 == strings.Contains(v.Reason, "does not answer:") {
				t.Errorf("up is %v: %s", up, v.Reason)
			}
			if strings.Contains(v.Reason, "TCP") && strings.Contains(v.Reason, "only some") {
				t.Errorf("mistaken for a problem of a protocol: %s", v.Reason)
			}
		})
	}
}

// garbage answers each packet with text.
func garbage(t *testing.T) netip.AddrPort {
	t.Helper()
	conn, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		for {
			_, from, err := conn.ReadFrom(make([]byte, 512))
			if err != nil {
				return
			}
			_, _ = conn.WriteTo([]byte("HTTP/1.1 400 Bad Request\r\n\r\n"), from)
		}
	}()
	t.Cleanup(func() { _ = conn.Close(); <-done })
	return conn.LocalAddr().(*net.UDPAddr).AddrPort()
}

// A healthy server listens on 127.0.0.1, and none on the other addresses that the files name.
func TestResolvFiles(t *testing.T) {
	const (
		kubelet = "/var/lib/kubelet/config.yaml"
		flags   = "/var/lib/kubelet/kubeadm-flags.env"
		stub    = "which in a pod is the pod itself"
	)
	port := serve(t, "udp tcp", healthy).Port()
	for name, c := range map[string]struct {
		files  map[string]string
		status health.Status // of /etc/resolv.conf
		reason string
	}{
		"healthy":                           {map[string]string{resolvConf: "nameserver 127.0.0.1\n"}, health.OK, ""},
		"no name server":                    {map[string]string{resolvConf: "# generated\n", kubelet: "clusterDNS: [127.0.0.1]"}, health.OK, ""},
		"a byte order mark":                 {map[string]string{resolvConf: "\uFEFFnameserver 127.0.0.1\n"}, health.Warning, "begins with a byte order mark: programs ignore"},
		"a byte order mark in a comment":    {map[string]string{resolvConf: "\uFEFF# ours\nnameserver 127.0.0.1\n"}, health.OK, ""},
		"Windows PowerShell":                {map[string]string{resolvConf: "\xFF\xFE" + strings.Join(strings.Split("nameserver 127.0.0.1\n", ""), "\x00") + "\x00"}, health.Warning, "is saved as UTF-16: programs ignore"},
		"Windows line endings":              {map[string]string{resolvConf: "nameserver 127.0.0.1\r\n"}, health.Warning, "has Windows line endings: programs ignore"},
		"more than are used":                {map[string]string{resolvConf: strings.Repeat("nameserver 127.0.0.1\n", 3) + "nameserver 127.0.0.9\n"}, health.OK, ""},
		"the root as systemd-resolved says": {map[string]string{resolvConf: "nameserver 127.0.0.1\nsearch .\n", kubelet: "resolvConf: ''"}, health.OK, ""},
		"search domains that pods have anyway": {map[string]string{resolvConf: "nameserver 127.0.0.1\nsearch default.svc.cluster.local. svc.cluster.local. corp.example other.example\n",
			kubelet: "resolvConf: ''\nclusterDNS: [127.0.0.1]"}, health.OK, ""},
		"the stub is for pods":  {map[string]string{resolvConf: "nameserver 127.0.0.1\n", kubelet: "clusterDNS: [127.0.0.1]\n"}, health.Warning, stub},
		"pods get another file": {map[string]string{resolvConf: "nameserver 127.0.0.1\n", kubelet: "resolvConf: /run/real.conf\n", "/run/real.conf": "nameserver 127.0.0.2\n"}, health.OK, ""},
		"pods get another file by kubeadm's flags": {map[string]string{resolvConf: "nameserver 127.0.0.1\n", kubelet: "clusterDNS: [127.0.0.1]\n", "/run/real.conf": "nameserver 127.0.0.2\n",
			flags: "KUBELET_KUBEADM_ARGS=\"--resolv-conf=/run/real.conf\"\n"}, health.OK, ""},
		"pods get another file by the service's flags": {map[string]string{resolvConf: "nameserver 127.0.0.1\n", kubelet: "clusterDNS: [127.0.0.1]\n", "/run/real.conf": "nameserver 127.0.0.2\n",
			"/etc/default/kubelet": "KUBELET_EXTRA_ARGS=--resolv-conf=/run/real.conf\n"}, health.OK, ""},
		"the stub is for pods by a flag": {map[string]string{resolvConf: "nameserver 127.0.0.1\n", kubelet: "clusterDNS: [127.0.0.1]\nresolvConf: /run/real.conf\n", "/run/real.conf": "nameserver 127.0.0.2\n",
			flags: "KUBELET_KUBEADM_ARGS=\"--resolv-conf=/etc/resolv.conf\"\n"}, health.Warning, stub},
		"without it CoreDNS does not start": {map[string]string{resolvConf: "# No DNS servers known.\n", kubelet: "clusterDNS: [127.0.0.2]\n"}, health.Warning, "has no name server"},
		"it is missing":                     {map[string]string{kubelet: "clusterDNS: [127.0.0.1]\n"}, health.Critical, "does not exist"},
	} {
		t.Run(name, func(t *testing.T) {
			s := lenientSettings()
			s.port = port
			got := checktest.Start(t, s, checktest.Node(t, c.files)).Run(t)
			v := got.Expect(resolvConf, c.status, "", c.reason)
			for _, other := range got.Verdicts {
				if c.status == health.OK && other.Status != health.OK && c.files["/run/real.conf"] == "" {
					t.Errorf("%+v", other)
				}
			}
			if len(v.Findings) > 0 && v.Findings[0].Fault != "resolver" {
				t.Errorf("%+v", v.Findings)
			}
		})
	}
}

// A name server of the node that does not answer is critical only if no other one answers.
func TestResolvers(t *testing.T) {
	port := serve(t, "udp tcp", healthy).Port()
	address := func(ip string) string { return netip.AddrPortFrom(netip.MustParseAddr(ip), port).String() }
	run := func(content string) checktest.Seen {
		s := lenientSettings()
		s.port = port
		return checktest.Start(t, s, checktest.Node(t, map[string]string{resolvConf: content})).Run(t)
	}
	got := run("nameserver 127.0.0.2\nnameserver 127.0.0.1\n")
	got.Expect(address("127.0.0.2"), health.Warning, "(name server of /etc/resolv.conf) does not answer: connection refused")
	got.Expect(address("127.0.0.1"), health.OK)
	if v := run("nameserver 127.0.0.2\n").Expect(address("127.0.0.2"), health.Critical, "does not answer"); v.Findings[0].Fault != "resolver" {
		t.Errorf("%+v", v.Findings)
	}
}

// Outside names are judged only if any server resolves them, because in an air-airGapped cluster none
// does, or if a name is configured.
func TestOutsideName(t *testing.T) {
	var outsideFails atomic.Bool
	connected := serve(t, "udp tcp", func(query *dns.Msg, udp bool) *dns.Msg {
		if outsideFails.Load() && query.Question[0].Name == outside {
			return new(dns.Msg).SetRcode(query, dns.RcodeServerFailure)
		}
		return healthy(query, udp)
	})
	airGapped := serve(t, "udp tcp", zone(map[string]string{apiName: apiAddress}))
	start := func(s *settings) *checktest.Checker { return checktest.Start(t, s, checktest.Node(t, nil)) }
	const fails = "does not resolve outside names: "
	const hint = "if that is intended, set outside_name to"

	start(lenientSettings(airGapped)).Run(t).Expect(airGapped.String(), health.OK)
	configured := lenientSettings(airGapped)
	configured.OutsideName = "registry.example"
	if v := start(configured).Run(t).Expect(airGapped.String(), health.Warning, fails+"NXDOMAIN for registry.example"); strings.Contains(v.Reason, hint) {
		t.Errorf("a configured name is expected to resolve: %s", v.Reason)
	}
	both := start(lenientSettings(connected, airGapped))
	got := both.Run(t)
	got.Expect(connected.String(), health.OK)
	got.Expect(airGapped.String(), health.Warning, fails, hint)
	outsideFails.Store(true)
	if v := both.Run(t).Expect(connected.String(), health.Warning, fails+"SERVFAIL"); strings.Contains(v.Reason, hint) {
		t.Errorf("it has resolved outside names before: %s", v.Reason)
	}
	restarted := checktest.Node(t, nil)
	restarted.Facts = func(health.FactName) map[string]health.Facts { return map[string]health.Facts{"other": got.Facts} }
	checktest.Start(t, lenientSettings(connected), restarted).Run(t).Expect(connected.String(), health.Warning, fails+"SERVFAIL")
	withoutName := lenientSettings(connected, airGapped)
	withoutName.OutsideName = ""
	start(withoutName).Run(t).Expect(airGapped.String(), health.OK)
}

func TestSlow(t *testing.T) {
	s := lenientSettings(serve(t, "udp tcp", func(query *dns.Msg, udp bool) *dns.Msg {
		time.Sleep(20 * time.Millisecond)
		return healthy(query, udp)
	}))
	s.Thresholds.Latency.Warning = 10 * time.Millisecond
	s.Thresholds.OutsideLatency.Warning = 10 * time.Millisecond
	checktest.Start(t, s, checktest.Node(t, nil)).Run(t).Expect(s.ClusterDNS[0].String(), health.Warning, " s to answer", " s for an outside name: example.com")
}

// A file without name servers is a problem only if it has had one.
func TestLastServerRemoved(t *testing.T) {
	s := lenientSettings()
	s.port = serve(t, "udp tcp", healthy).Port()
	env := checktest.Node(t, map[string]string{resolvConf: "nameserver 127.0.0.1\n"})
	c := checktest.Start(t, s, env)
	c.Run(t).Expect(resolvConf, health.OK)
	if err := os.WriteFile(env.Files.Path(resolvConf), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	c.Run(t).Expect(resolvConf, health.Warning, "no longer has a name server")
}

func TestFindServers(t *testing.T) {
	const dropIns = "/var/lib/rancher/k3s/agent/etc/kubelet.conf.d/"
	env := checktest.Node(t, map[string]string{
		resolvConf:                       "nameserver 127.0.0.53\nnameserver fe80::1%eth0\n",
		dropIns + "00-k3s-defaults.conf": "clusterDNS: [127.0.0.2]\nclusterDomain: k3s.local\nresolvConf: ''\n",
		dropIns + "50-ours.conf":         "clusterDNS: [127.0.0.1]\n",
	})
	c := &checker{settings: Check.Settings().(*settings), env: env}
	all, _ := c.findServers(c.env.Files.Kubelet())
	var found []string
	for _, s := range all {
		found = append(found, s.String()+" "+s.role+" "+s.queryName)
	}
	want := "127.0.0.1:53 cluster DNS kubernetes.default.svc.k3s.local., 127.0.0.53:53 name server of /etc/resolv.conf localhost., [fe80::1%eth0]:53 name server of /etc/resolv.conf localhost."
	if got := strings.Join(found, ", "); got != want {
		t.Errorf("found %s\n want %s", got, want)
	}
	if _, err := Check.Settings().Start(checktest.Node(t, nil)); !errors.Is(err, check.ErrAbsent) {
		t.Errorf("on a machine without DNS: %v", err)
	}
}

func TestSettings(t *testing.T) {
	for want, change := range map[string]func(*settings){
		`cluster_domain: "a b" is not a domain`: func(s *settings) { s.ClusterDomain = "a b" },
		"outside_name: ":                        func(s *settings) { s.OutsideName = "http://example.com/" },
		"query_timeout: ":                       func(s *settings) { s.QueryTimeout = time.Minute },
		"thresholds.latency: critical is reac":  func(s *settings) { s.Thresholds.Latency.Warning = time.Hour },
	} {
		s := Check.Settings().(*settings)
		change(s)
		if err := check.Validate(s); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got the error %v, want %s", err, want)
		}
	}
}

// Without other probe pods, nothing shows that network policies allow the query.
func TestFromProbePod(t *testing.T) {
	server := serve(t, "udp tcp", healthy)
	for status, create := range map[health.Status]func(int, int, int) (int, error){health.OK: syscall.Socket, health.Unknown: checktest.DeafSocket} {
		pod, _ := checktest.ProbePod(t, server.Addr(), create)
		env := checktest.Node(t, nil)
		env.ProbePod = func() *probepod.Pod { return pod }
		s := lenientSettings(server)
		s.QueryTimeout = time.Second
		checktest.Start(t, s, env).Await(t, server.String(), status)
	}
}

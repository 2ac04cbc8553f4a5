package dns

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"os/exec"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/kube"
	"github.com/grapevine-mesh/grapevine/test/need"
	"github.com/grapevine-mesh/grapevine/test/real"
	"github.com/grapevine-mesh/grapevine/test/try"
)

const endpointManifest = `apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: coredns-%[1]s, namespace: kube-system, labels: {k8s-app: kube-dns}}
addressType: IPv4
ports: [{name: metrics, protocol: TCP, port: 9153}, {name: dns, protocol: UDP, port: %[3]d}]
endpoints: [{addresses: [%[2]q], nodeName: worker-%[1]s, conditions: {ready: %[4]t}, targetRef: {kind: Pod, name: coredns-%[1]s, namespace: kube-system}}]
---
`

// nonLoopbackIP returns an address of this machine that EndpointSlices accept.
func nonLoopbackIP(t *testing.T) string {
	t.Helper()
	networks, err := net.InterfaceAddrs()
	if err != nil {
		t.Fatal(err)
	}
	for _, n := range networks {
		if n, ok := n.(*net.IPNet); ok && n.IP.To4() != nil && n.IP.IsGlobalUnicast() {
			return n.IP.String()
		}
	}
	t.Fatal("this machine has no address but loopback")
	return ""
}

// The check finds the endpoints of cluster DNS with an API server, and still queries them when that is
// down.
func TestEndpoints(t *testing.T) {
	api := real.NeedAPIServer(t, real.APIServerOptions{})
	ip := nonLoopbackIP(t)
	kubectl := func(stdin string, args ...string) {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), need.Program(t, "kubectl"), append([]string{"--kubeconfig=" + api.Kubeconfig}, args...)...)
		cmd.Stdin = strings.NewReader(stdin)
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("kubectl %v: %v: %s", args, err, out)
		}
	}
	answers := zone(map[string]string{apiName: "10.0.0.1", outside: "192.0.2.7"})
	alive := serveAt(t, ip, "udp tcp", answers)
	wrong := serveAt(t, ip, "udp tcp", healthy) // it returns the address of another API server
	dead := serveAt(t, ip, "", answers)
	start := func(kubeconfig string) (*checker, *checktest.Checker) {
		s := lenientSettings(alive)
		s.ClusterDomain = "cluster.local"
		s.Kubeconfig = kubeconfig
		s.port = alive.Port()
		c := &checker{settings: s, env: checktest.Node(t, nil), knowsOutside: map[string]bool{}}
		var err error
		if c.discovery.api, err = kube.New(kube.Options{Kubeconfig: kubeconfig, Files: c.env.Files, Logger: c.env.Logger}); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(c.discovery.api.Close)
		return c, checktest.Of(func(ctx context.Context, r *check.Report) error {
			defer func() { c.discovery.refreshedAt = time.Time{} }() // the API server may return old data at first
			return c.run(ctx, r)
		}, s.Timeout)
	}
	deadService := serve(t, "", answers)
	kubectl("{apiVersion: v1, kind: Service, metadata: {name: kube-dns, namespace: kube-system, labels: {k8s-app: kube-dns}}, spec: {clusterIP: None, selector: {k8s-app: kube-dns}, ports: [{port: 53}]}}", "apply", "-f", "-")
	c, run := start(api.Kubeconfig)
	c.ClusterDNS = []netip.AddrPort{deadService}
	run.Await(t, deadService.String(), health.Critical, "the API server lists no ready endpoint of cluster DNS")

	kubectl("{apiVersion: v1, kind: ServiceAccount, metadata: {name: default, namespace: kube-system}}", "apply", "-f", "-")
	kubectl("", "-n", "kube-system", "run", "coredns", "--image=coredns", "--labels=k8s-app=kube-dns")
	kubectl("", "-n", "kube-system", "patch", "pod", "coredns", "--subresource=status", "-p", `{"status": {"containerStatuses": [{"name": "coredns", "state": {"running": {}}}]}}`)
	unready := run.Await(t, deadService.String(), health.Critical, "the pods run, but fail their readiness probe").Verdict(deadService.String())
	if unready.Form != fault.UnreadyPods || strings.Contains(unready.Reason, "refused") {
		t.Errorf("got %+v", unready.Result)
	}
	kubectl("", "-n", "kube-system", "set", "selector", "service", "kube-dns", "k8s-app=coredns")
	run.Await(t, deadService.String(), health.Critical, "its Service selects no pod: the selector is k8s-app=coredns")

	kubectl(fmt.Sprintf(endpointManifest, "c", ip, dead.Port(), true), "apply", "-f", "-")
	run.Await(t, deadService.String(), health.Critical, fmt.Sprintf("its Service sends queries to port %d, but the pods answer on port %d", dead.Port(), alive.Port()))

	kubectl(fmt.Sprintf(endpointManifest, "a", ip, alive.Port(), true)+fmt.Sprintf(endpointManifest, "b", ip, wrong.Port(), true)+
		fmt.Sprintf(endpointManifest, "c", ip, dead.Port(), true)+fmt.Sprintf(endpointManifest, "d", ip, 9, false), "apply", "-f", "-")
	c, run = start(api.Kubeconfig)
	got := run.Await(t, dead.String(), health.Critical, "coredns-c on node worker-c", "connection refused")
	got.Expect(alive.String(), health.OK)
	got.Expect(wrong.String(), health.Critical, "(DNS endpoint coredns-b on node worker-b) returns a wrong address: 10.96.0.1", "not [10.0.0.1]")
	if blamed := got.Verdict(dead.String()).Blames; !slices.Equal(blamed, []fault.Suspect{{Fault: fault.Any, Where: "worker-c"}}) {
		t.Errorf("the silent pod blames %q", blamed)
	}
	if len(got.Verdicts) != 3 {
		t.Errorf("an endpoint that is not ready was queried: %+v", got.Verdicts)
	}
	c.ClusterDNS = []netip.AddrPort{deadService}
	run.Run(t).Expect(deadService.String(), health.Critical, "does not answer, but its endpoints do: ")
	c.ClusterDNS = []netip.AddrPort{alive}

	// A pod has become ready since the last refresh, and then its node has failed.
	var queries atomic.Int32
	lossy := serve(t, "udp tcp", func(query *dns.Msg, udp bool) *dns.Msg {
		if udp && query.Question[0].Name == apiName && queries.Add(1) == 1 {
			return nil
		}
		return answers(query, udp)
	})
	c.ClusterDNS = []netip.AddrPort{lossy}
	c.discovery.endpoints = nil
	c.discovery.refreshedAt = time.Now().Add(-time.Minute)
	run.Run(t).Expect(lossy.String(), health.Warning, "answers only some of the queries")
	if len(c.discovery.endpoints) != 3 {
		t.Errorf("the endpoints after a lost query: %+v", c.discovery.endpoints)
	}
	c.ClusterDNS = []netip.AddrPort{alive}

	kubectl("", "-n", "kube-system", "delete", "endpointslice", "coredns-c")
	c.discovery.refreshedAt = time.Now().Add(-time.Minute)
	run.Until(t, "a pod that was replaced is no longer queried", func(s checktest.Seen) bool { return s.Verdict(dead.String()).Subject == "" })

	kubelet, err := api.KubeconfigFor("system:node:worker-a", "system:nodes")
	if err != nil {
		t.Fatal(err)
	}
	_, withoutPermission := start(kubelet)
	withoutPermission.Run(t).Expect(alive.String(), health.OK)

	c.discovery.endpoints = append(c.discovery.endpoints, endpoint{AddrPort: dead})
	if err := api.Kill(); err != nil {
		t.Fatal(err)
	}
	got = run.Run(t)
	got.Expect(alive.String(), health.OK)
	got.Expect(wrong.String(), health.Critical, "not [10.0.0.1]")
	got.Expect(dead.String(), health.Unknown, "does not answer, and may no longer exist: ", "the API server does not answer")
}

// startDNSMasq starts a name server that reads no files of this machine and queries no other server.
func startDNSMasq(t *testing.T, address netip.AddrPort, args []string) *real.Process {
	t.Helper()
	server := real.NewProcess(real.Command{Name: "dnsmasq", Path: need.Program(t, "dnsmasq"), Args: append([]string{
		"--keep-in-foreground", "--conf-file=/dev/null", "--no-resolv", "--no-hosts", "--pid-file", "--log-facility=-", "--user=root",
		"--bind-interfaces", "--cache-size=0", "--listen-address=" + address.Addr().String(), fmt.Sprint("--port=", address.Port()),
	}, args...)})
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Stop() })
	try.Until(t, "dnsmasq listens", func(context.Context) error {
		if !server.Running() {
			t.Fatal("dnsmasq has ended: ", server.Log())
		}
		conn, err := net.Dial("tcp", address.String())
		if err != nil {
			return err
		}
		return conn.Close()
	})
	return server
}

// The name servers of a node hang, die and come back.
func TestDNSMasq(t *testing.T) {
	names := []string{"--address=/" + strings.TrimSuffix(apiName, ".") + "/" + apiAddress, "--address=/example.com/192.0.2.7"}
	for i := range 40 {
		names = append(names, "--host-record=many.example,"+netip.AddrFrom4([4]byte{10, 0, 0, byte(i)}).String())
	}
	need.Cluster(t, "dnsmasq")
	port, err := real.FreePort()
	if err != nil {
		t.Fatal(err)
	}
	s := lenientSettings()
	s.port = uint16(port)
	firstAddr := netip.AddrPortFrom(netip.MustParseAddr("127.0.0.1"), s.port)
	secondAddr := netip.AddrPortFrom(netip.MustParseAddr("127.0.0.2"), s.port)
	first := startDNSMasq(t, firstAddr, names)
	second := startDNSMasq(t, secondAddr, names)
	run := checktest.Start(t, s, checktest.Node(t, map[string]string{resolvConf: "nameserver 127.0.0.1\nnameserver 127.0.0.2\n"}))
	run.Healthy(t)
	if err := first.Pause(); err != nil {
		t.Fatal(err)
	}
	got := run.Run(t)
	got.Expect(firstAddr.String(), health.Warning, "does not answer: no answer within")
	got.Expect(secondAddr.String(), health.OK)
	if err := second.Kill(); err != nil {
		t.Fatal(err)
	}
	got = run.Run(t)
	got.Expect(firstAddr.String(), health.Critical, "does not answer")
	got.Expect(secondAddr.String(), health.Critical, "connection refused")
	if err := first.Resume(); err != nil {
		t.Fatal(err)
	}
	run.Await(t, firstAddr.String(), health.OK)

	c := &checker{settings: s}
	if a := c.query(t.Context(), "udp", &server{AddrPort: firstAddr}, "many.example."); !a.truncated || !a.resolved() {
		t.Errorf("a long answer over UDP: %+v", a)
	}
	if a := c.query(t.Context(), "tcp", &server{AddrPort: firstAddr}, "many.example."); len(a.addresses) != 16 || a.rcode != dns.RcodeSuccess {
		t.Errorf("a long answer over TCP: %+v", a)
	}
}

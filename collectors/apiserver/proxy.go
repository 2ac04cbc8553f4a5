package apiserver

import (
	"context"
	"encoding/json"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/base/hostaddr"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/network/netpath"
	"github.com/grapevine-mesh/grapevine/internal/network/probe"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
)

const (
	// maxServers is how many servers behind a proxy are tried.
	maxServers = 7
	// maxBlockedNodes is for how many other nodes a server inspects its firewall.
	maxBlockedNodes = 10
	// proxyPatience is how long a proxy may take before the servers behind it are tried.
	proxyPatience = time.Second
)

// backend is a server behind the proxy of this node.
type backend struct {
	host   string // host:port
	answer probe.Answer
}

// readBackends returns the servers that the proxy of k3s or RKE2 knows. Other proxies have none.
func readBackends(files nodefiles.Files) (backends []*backend) {
	for _, path := range files.Installation().Distro().ProxyFiles() {
		var config struct {
			ServerURL       string
			ServerAddresses []string
		}
		content, err := files.Read(path)
		if err != nil || json.Unmarshal(content, &config) != nil {
			continue
		}
		hosts := config.ServerAddresses
		if len(hosts) == 0 { // the node has not reached a server yet
			hosts = []string{strings.TrimPrefix(config.ServerURL, "https://")}
		}
		slices.Sort(hosts)
		for _, host := range hosts[:min(len(hosts), maxServers)] {
			if _, _, err := net.SplitHostPort(host); err == nil {
				backends = append(backends, &backend{host: host})
			}
		}
		break
	}
	return backends
}

// tryBackends returns a function that connects to the servers behind a proxy, and returns them if none accepts. A request
// through the proxy may use up all the time, so the attempts also begin by themselves if it is slow. stop ends them.
func tryBackends(ctx context.Context, files nodefiles.Files) (unreached func() []*backend, stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	unreached = sync.OnceValue(func() []*backend {
		if ctx.Err() != nil { // an attempt would prove nothing
			return nil
		}
		backends := readBackends(files)
		check.ForEach(backends, func(b *backend) { b.answer = probe.Connect(ctx, b.host, nil) })
		if slices.ContainsFunc(backends, func(b *backend) bool { return b.answer.Err == nil }) {
			return nil
		}
		return backends
	})
	timer := time.AfterFunc(proxyPatience, func() { unreached() })
	return unreached, func() {
		timer.Stop()
		cancel()
	}
}

// reportUnreached says which servers this node does not reach, and tells them, so that they inspect their firewalls.
func (t *target) reportUnreached(r *check.Report, subject *check.Subject, backends []*backend) {
	var hosts []string
	var obstacle *netpath.Obstacle
	for _, b := range backends {
		hosts = append(hosts, b.host)
		server, err := netip.ParseAddrPort(b.host)
		if err != nil {
			continue
		}
		if source := sourceFor(server); source.IsValid() {
			r.Fact(health.UnreachedServer, b.host, source.String())
		}
		if obstacle == nil {
			obstacle = t.inspector.Outbound(netpath.Flow{Remote: server.Addr(), Protocol: netpath.TCP, Port: server.Port()})
		}
	}
	form := fault.Unreached
	why := backends[0].answer.Why()
	if obstacle != nil {
		why = obstacle.Text
		if obstacle.Form == fault.Firewall {
			form = fault.Firewall
		}
	}
	subject.Critical("does not reach %s: %s", text.List(hosts, 2), why).Is(form).Fills(fault.ServerBlank, hosts[0])
}

// sourceFor returns the address from which this node connects to a server. It sends no packet.
func sourceFor(server netip.AddrPort) netip.Addr {
	conn, err := net.DialUDP("udp", nil, net.UDPAddrFromAddrPort(server))
	if err != nil {
		return netip.Addr{}
	}
	defer func() { _ = conn.Close() }()
	local, _ := netip.ParseAddrPort(conn.LocalAddr().String())
	return local.Addr()
}

// findBlockedNodes reports a rule of this node's firewall if it is why other nodes cannot connect to its API server.
func (c *checker) findBlockedNodes(r *check.Report) {
	if c.env.Facts == nil || !c.own.isExpected {
		return
	}
	complaints := c.env.Facts(health.UnreachedServer)
	nodes := slices.Sorted(maps.Keys(complaints))
	var blocked []string
	var host, rule string
	for _, node := range nodes[:min(len(nodes), maxBlockedNodes)] {
		for _, fact := range complaints[node] {
			obstacle := c.inspectInbound(fact)
			if obstacle == nil {
				continue
			}
			if rule == "" || rule == obstacle.Text {
				host = fact.Subject
				rule = obstacle.Text
				blocked = append(blocked, node)
			}
		}
	}
	if len(blocked) > 0 {
		r.About(host, "API server "+host).
			Critical("is blocked for %s by the firewall of its node: %s", text.List(slices.Compact(blocked), 2), rule).Is(fault.Firewall)
	}
}

func (c *checker) inspectInbound(complaint health.Fact) *netpath.Obstacle {
	server, serverErr := netip.ParseAddrPort(complaint.Subject)
	client, clientErr := netip.ParseAddr(complaint.Value)
	if serverErr != nil || clientErr != nil || !hostaddr.IsOwn(complaint.Subject) {
		return nil
	}
	return c.inspector.Inbound(netpath.Flow{Local: server.Addr(), Remote: client, Protocol: netpath.TCP, Port: server.Port()})
}

package dns

import (
	"cmp"
	"net/netip"
	"slices"

	"github.com/cespare/xxhash/v2"
	"github.com/miekg/dns"

	"github.com/grapevine-mesh/grapevine/internal/network/probepod"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
)

const (
	maxResolvers = 3 // that glibc and the kubelet use of a file (resolv.conf(5))
	maxEndpoints = 5 // of cluster DNS that one node queries; other nodes query others
)

// localhost is queried from name servers outside the cluster. They answer it themselves (RFC 6761), so
// it shows whether they work, even if the servers behind them do not.
const localhost = "localhost."

// server is a DNS server with its answers.
type server struct {
	netip.AddrPort
	role      string    // "cluster DNS", "name server of /etc/resolv.conf"
	queryName string    // a name of the cluster, or localhost
	endpoint  *endpoint // nil unless it is a pod of cluster DNS

	udp     answer // to the query for queryName
	tcp     answer // to the same query
	outside answer // to the query for the outside name
	// hasWrongPort is set for an endpoint that refuses queries, but answers them on the usual port.
	hasWrongPort bool

	pod     *probepod.Pod // from which it is queried; nil: from the node
	fromPod *server       // with the answers that the probe pod gets; nil if that cannot query it
}

func (s *server) isClusterDNS() bool  { return s.queryName != localhost }
func (s *server) answered() bool      { return s.udp.err == nil || s.tcp.err == nil }
func (s *server) isOnlyForPods() bool { return s.udp.onlyForPods }

// earlierProblem returns why a query had to be repeated; empty if none had.
func (s *server) earlierProblem() string {
	return cmp.Or(s.udp.earlierProblem, s.tcp.earlierProblem, s.outside.earlierProblem)
}

// serverList has each address once, with its first role.
type serverList []*server

func (l *serverList) add(s server) {
	if !slices.ContainsFunc(*l, func(other *server) bool { return other.AddrPort == s.AddrPort }) {
		*l = append(*l, &s)
	}
}

// findServers returns the servers to query, and the files that name some of them. It reads the files
// each time, because a DHCP client or an operator can change them.
func (c *checker) findServers(kubelet nodefiles.KubeletConfig) ([]*server, []resolvFile) {
	clusterName := dns.Fqdn("kubernetes.default.svc." + cmp.Or(c.ClusterDomain, kubelet.ClusterDomain, "cluster.local"))
	var servers serverList
	for _, addr := range c.clusterDNSAddrs(kubelet) {
		servers.add(server{AddrPort: addr, role: "cluster DNS", queryName: clusterName})
	}
	for _, e := range c.selectEndpoints() {
		servers.add(server{AddrPort: e.AddrPort, role: e.role, queryName: clusterName, endpoint: &e})
	}
	for _, addr := range c.Resolvers {
		servers.add(server{AddrPort: addr, role: "resolver", queryName: localhost})
	}
	if len(c.Resolvers) > 0 {
		return servers, nil
	}
	files := c.readResolvFiles(kubelet)
	for _, f := range files {
		for _, addr := range f.servers {
			servers.add(server{AddrPort: addr, role: "name server of " + f.path, queryName: localhost})
		}
	}
	return servers, files
}

// clusterDNSAddrs returns the configured addresses, else those that the kubelet gives to pods, else
// those of the Service.
func (c *checker) clusterDNSAddrs(kubelet nodefiles.KubeletConfig) []netip.AddrPort {
	if len(c.ClusterDNS) > 0 {
		return c.ClusterDNS
	}
	if addrs := c.withPort(kubelet.ClusterDNS); len(addrs) > 0 {
		return addrs
	}
	return c.withPort(c.discovery.serviceIPs)
}

// selectEndpoints returns the endpoints that this node queries. Each node sorts them by hashes of its
// own, so that all endpoints are queried by some nodes, and few change when pods come and go.
func (c *checker) selectEndpoints() []endpoint {
	hash := func(e endpoint) uint64 { return xxhash.Sum64String(c.env.Node + "\x00" + e.String()) }
	endpoints := slices.Clone(c.discovery.endpoints)
	slices.SortFunc(endpoints, func(x, y endpoint) int { return cmp.Compare(hash(x), hash(y)) })
	return endpoints[:min(len(endpoints), maxEndpoints)]
}

// withPort adds the DNS port to IP addresses. It ignores other texts, such as the "None" of a headless
// Service.
func (c *checker) withPort(ips []string) []netip.AddrPort {
	var addrs []netip.AddrPort
	for _, ip := range ips[:min(len(ips), maxResolvers)] {
		addr, err := netip.ParseAddr(ip)
		if err == nil {
			addrs = append(addrs, netip.AddrPortFrom(addr.Unmap(), c.port))
		}
	}
	return addrs
}

package canstop

import (
	"maps"
	"net/netip"
	"slices"

	"github.com/grapevine-mesh/grapevine/internal/base/hostaddr"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// maxDependencies is how many of them an answer lists. Each node may have its own.
const maxDependencies = 10

// owners has the nodes by their addresses and names. An address that several nodes have belongs to none: it is
// virtual, or is behind NAT.
type owners map[string]*Node

func ownersOf(c *Cluster) owners {
	all := make(owners, 2*len(c.Nodes))
	for i := range c.Nodes {
		n := &c.Nodes[i]
		hosts := append([]string{n.Host, n.Name, n.KubernetesName}, n.Addresses...)
		for _, m := range filter(n.Etcd, func(m Member) bool { return m.Local }) {
			hosts = append(hosts, hostaddr.Host(m.Address))
		}
		for _, host := range hosts {
			all.add(canonical(host), n)
		}
	}
	return all
}

func (o owners) add(host string, n *Node) {
	if owner, isTaken := o[host]; isTaken && owner != n {
		n = nil
	}
	o[host] = n
}

// find returns the node that a user reaches at a host, or nil.
func (o owners) find(host string, user *Node) *Node {
	if hostaddr.IsLoopback(host) {
		return user
	}
	return o[canonical(host)]
}

// canonical returns the same text for all spellings of an IP address.
func canonical(host string) string {
	if address, err := netip.ParseAddr(host); err == nil {
		return address.Unmap().String()
	}
	return host
}

// dependency is a Use that ends with the stopping nodes.
type dependency struct {
	kind     Kind
	client   health.Client
	server   string // "the API server"
	endpoint string
	hosts    string // the names of the nodes behind endpoint
}

// judgeUses refuses nodes without which a program on another node reaches no API server or no member of etcd.
func (j *judgement) judgeUses() {
	owners := ownersOf(j.cluster)
	running := filter(j.staying, func(n *Node) bool { return !n.IsDown })
	var found []dependency
	users := map[dependency][]*Node{}
	for _, n := range running {
		for _, use := range n.Uses {
			d, depends := j.findDependency(owners, n, use)
			if !depends {
				continue
			}
			if users[d] == nil {
				found = append(found, d)
			}
			users[d] = append(users[d], n)
		}
	}
	for _, d := range found[:min(len(found), maxDependencies)] {
		j.refuse(d.kind, "%s on %s reaches %s only through %s, which leads to %s", d.client, namesOf(users[d]), d.server, d.endpoint, d.hosts)
	}
	j.cutsOff = len(found) > 0
	if j.stopsServer() {
		j.noteUnknownUses(owners, running)
	}
}

// findDependency trusts a host that is no node: it is a virtual address or a load balancer.
func (j *judgement) findDependency(owners owners, user *Node, use health.Use) (d dependency, depends bool) {
	d = dependency{kind: ControlPlaneOutage, client: use.Client, server: "the API server", endpoint: use.Endpoint}
	var nodes []*Node
	for _, host := range use.Hosts {
		n := owners.find(host, user)
		switch {
		case n == nil:
			return d, false
		case j.stops(n):
		case n.IsDown:
			d.kind = LastInstance // until that node is back
		default:
			return d, false
		}
		if !slices.Contains(nodes, n) {
			nodes = append(nodes, n)
		}
	}
	if use.Client == health.EtcdClient {
		d.server = use.Purpose.Label()
	}
	d.hosts = namesOf(nodes)
	return d, slices.ContainsFunc(nodes, j.stops)
}

// noteUnknownUses says of which ways to the API server a yes knows nothing.
func (j *judgement) noteUnknownUses(owners owners, running []*Node) {
	unreported := filter(running, func(n *Node) bool {
		isClient := n.KubernetesName != "" || n.runs(fault.APIServer) || n.IsTooOld
		return isClient && len(n.Uses) == 0
	})
	if len(unreported) > 0 {
		j.note("not checked, because no agent reports it: which addresses the programs on %s use to reach the control plane", namesOf(unreported))
	}
	endpoints := map[string]bool{}
	for _, n := range running {
		for _, use := range n.Uses {
			isKnown := slices.ContainsFunc(use.Hosts, func(host string) bool { return host == health.AllServers || owners.find(host, n) != nil })
			if !isKnown && use.Client != health.EtcdClient {
				endpoints[use.Endpoint] = true
			}
		}
	}
	if len(endpoints) > 0 {
		j.note("%s must then lead to another API server, which no agent can confirm", text.List(slices.Sorted(maps.Keys(endpoints)), maxNamed))
	}
}

package agent

import (
	"net/netip"
	"slices"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/collectors/meshhealth"
	"github.com/grapevine-mesh/grapevine/collectors/overlay"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/network/neighbours"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
	"github.com/grapevine-mesh/grapevine/mesh"
)

// checkMesh implements check.Mesh and check.Members: what checks learn from the mesh.
type checkMesh struct{ agent *Agent }

func (m checkMesh) Results() []health.Result { return m.agent.mesh.Results() }
func (m checkMesh) EchoKeys() [][]byte       { return m.agent.mesh.EchoKeys() }

func (m checkMesh) View() clusterview.View   { return m.agent.mesh.View() }
func (m checkMesh) Forget(node string) error { return m.agent.mesh.Forget(node) }

func (m checkMesh) Candidates(job string) (names []string) {
	view := m.agent.mesh.View()
	for i := range view.Nodes {
		n := &view.Nodes[i]
		if n.Up && isInCluster(n) && n.Name != view.Self && n.Snapshot.FactsOf(health.CanAsk).About(job).Bool() {
			names = append(names, n.Name)
		}
	}
	return names
}

// Peers returns the other nodes, for the checks that probe them.
func (m checkMesh) Peers() []neighbours.Peer {
	view := m.agent.mesh.View()
	peers := make([]neighbours.Peer, 0, len(view.Nodes))
	for i := range view.Nodes {
		n := &view.Nodes[i]
		if n.Name != view.Self && isInCluster(n) {
			peers = append(peers, m.agent.peerOf(n))
		}
	}
	return peers
}

// isInCluster reports whether a node is probed, and may work for the cluster. One that is deleted shows no problems.
func isInCluster(n *clusterview.Node) bool {
	return n.Member.State != clusterview.Left && n.Member.Maintenance != string(check.Deleted)
}

func (a *Agent) factsByNode(name health.FactName) map[string]health.Facts {
	view := a.mesh.View()
	byNode := make(map[string]health.Facts)
	for i := range view.Nodes {
		n := &view.Nodes[i]
		if facts := n.Snapshot.FactsOf(name); n.Up && len(facts) > 0 {
			byNode[n.Name] = facts
		}
	}
	return byNode
}

func (a *Agent) peerOf(n *clusterview.Node) neighbours.Peer {
	peer := neighbours.Peer{
		Name:         n.Name,
		Overlay:      n.Member.Overlay,
		Pods:         n.Member.Pods,
		Probe:        n.Member.Probe,
		ExpectedDown: n.Member.Maintenance,
		Since:        n.Member.Since,
	}
	if gossip, err := netip.ParseAddrPort(n.Member.Gossip); err == nil {
		peer.Host = []netip.Addr{gossip.Addr().Unmap()}
		peer.Gossip = gossip.Port()
	}
	if echo, err := netip.ParseAddrPort(n.Member.Echo); err == nil {
		peer.Host = []netip.Addr{echo.Addr().Unmap()}
		peer.Port = echo.Port()
	}
	// The node reports that its address leads elsewhere. To probe it there would only show effects of that.
	if hasWrongAddress(n) {
		peer.Port = 0
	}
	// When a node is down, the checks of its neighbours report that for a while. After that only the
	// mesh does, until the node is back or removed.
	if !n.Up && n.Age > a.cfg.Mesh.StaleAfter && peer.ExpectedDown == "" {
		peer.ExpectedDown = "not reporting to the mesh"
	}
	return peer
}

// hasWrongAddress reports whether no other node reaches n at the address that it advertises.
func hasWrongAddress(n *clusterview.Node) bool {
	return n.Snapshot != nil && slices.ContainsFunc(n.Snapshot.Results, func(r health.Result) bool {
		return r.Check == meshhealth.Check.Name && r.Subject == mesh.AddressSubject && r.Status != health.OK
	})
}

// announce tells the other nodes where this one can be probed, and whether it is under maintenance.
func (a *Agent) announce() error {
	a.announcing.Lock()
	defer a.announcing.Unlock()
	settings := *a.settings.Load()
	announcement := mesh.Announcement{
		Echo:    a.echo.Addr().String(),
		Overlay: overlay.Addresses(settings["overlay"]),
		Pods:    a.pods.Find(a.cfg.Paths),
	}
	if pod := a.probePod.Load(); pod.Works() {
		announcement.Probe = pod.Addrs
	}
	if states := a.schedule.States(); len(states) > 0 {
		announcement.Maintenance = string(states[0])
	}
	return a.mesh.Announce(announcement)
}

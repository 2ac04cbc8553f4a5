package mesh

import (
	"context"
	"errors"
	"net"
	"slices"

	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
	"github.com/grapevine-mesh/grapevine/mesh/spread"
)

// maxDialedKeepers is how many nodes are tried for one scrape.
const maxDialedKeepers = 3

// setMembers selects the nodes that keep the values of all nodes, after the members have
// changed.
func (m *Mesh) setMembers(members map[string]clusterview.Member) {
	keepers, isLarge := spread.SelectKeepers(members, m.cfg.KeepAll, m.isLarge)
	m.isLarge = isLarge
	_, isKeeper := slices.BinarySearch(keepers, m.cfg.Node)
	m.store.SetCompact(isLarge && !isKeeper)
	m.spread.SetMembers(keepers)
}

// IsKeeper reports whether this node keeps the values of all nodes. In a cluster of
// up to KeepAll nodes each one does.
func (m *Mesh) IsKeeper() bool { return m.spread.Keepers() == nil }

// HTTP returns the listener for scrapes that other nodes pass on.
func (m *Mesh) HTTP() net.Listener { return m.transport.HTTP() }

// DialKeeper connects to the HTTP listener of a node that keeps the values of all
// nodes. A node whose View is not Complete passes scrapes on to it.
func (m *Mesh) DialKeeper(ctx context.Context) (net.Conn, error) {
	keepers := m.spread.Keepers()
	err := errors.New("no node is known that keeps the values of all nodes")
	for _, node := range keepers[:min(len(keepers), maxDialedKeepers)] {
		var conn net.Conn
		conn, err = m.transport.DialHTTP(ctx, node)
		if err == nil {
			return conn, nil
		}
	}
	return nil, err
}

// DialNode connects to the HTTP listener of another node.
func (m *Mesh) DialNode(ctx context.Context, node string) (net.Conn, error) {
	return m.transport.DialHTTP(ctx, node)
}

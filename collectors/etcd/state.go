package etcd

import (
	"net"
	"net/netip"
	"slices"
	"strconv"

	"go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
)

// maxUnapplied is the number of committed entries that a member may still have to apply. Above it, etcd rejects writes.
const maxUnapplied = 5000

// updateState takes the answers of this run into what other nodes learn about the member.
func (m *member) updateState() {
	s := &m.state
	s.Responds = m.responds()
	s.HasLeader = m.hasLeader
	s.Leader = 0
	s.CatchingUp = false
	s.Reads = m.readTook > 0 && m.readErr == nil && !m.exported.defragmenting
	s.Unreached = nil
	if m.status == nil {
		return
	}
	s.Name = m.known.name(m.id)
	s.ID = health.EtcdID(m.id)
	s.Cluster = health.EtcdID(m.status.Header.GetClusterId())
	s.Leader = health.EtcdID(m.status.Leader)
	s.Learner = m.status.IsLearner
	s.RevisionDigits = len(strconv.FormatInt(m.status.Header.GetRevision(), 10))
	// A consistent read succeeds only when the member has applied all that the leader has committed.
	isBehind := m.readErr != nil || m.status.RaftIndex > m.status.RaftAppliedIndex+maxUnapplied
	s.CatchingUp = m.hasLeader && isBehind
	if m.list != nil || s.Learner {
		s.Voters = votersOf(m.list)
	}
	for _, voter := range s.Voters {
		if m.exported.walFsync != nil && voter != s.ID && !m.exported.peerConnected[uint64(voter)] {
			s.Unreached = append(s.Unreached, voter)
		}
	}
	if urls := m.known[m.id].GetClientURLs(); len(urls) > 0 {
		m.advertisesLoopback = nodefiles.AreOnLoopback(urls)
	}
}

// endsOnThisHost reports whether the server of a connection is on this host, which then uses the same address at both ends.
func endsOnThisHost(conn net.Conn) bool {
	own, _ := netip.ParseAddrPort(conn.LocalAddr().String())
	server, _ := netip.ParseAddrPort(conn.RemoteAddr().String())
	return server.Addr().IsLoopback() || server.Addr() == own.Addr()
}

func votersOf(list []*etcdserverpb.Member) (voters []health.EtcdID) {
	for _, m := range list {
		if !m.GetIsLearner() {
			voters = append(voters, health.EtcdID(m.GetID()))
		}
	}
	slices.Sort(voters)
	return voters
}

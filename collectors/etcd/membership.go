package etcd

import (
	"cmp"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// knownMembers has the members of the newest member lists by ID. It is kept while no list is
// available, so that labels and reasons stay the same.
type knownMembers map[uint64]*etcdserverpb.Member

func (k knownMembers) add(list []*etcdserverpb.Member) {
	for _, m := range list {
		k[m.GetID()] = m
	}
}

// name returns the name of a member, or its ID as etcdctl prints it if the name is not known.
func (k knownMembers) name(id uint64) string {
	if name := k[id].GetName(); name != "" {
		return text.Clip(name, 80)
	}
	return strconv.FormatUint(id, 16)
}

// address returns the peer address of a member, which tells the diagnosis on which node it runs.
func (k knownMembers) address(id uint64) string {
	for _, peerURL := range k[id].GetPeerURLs() {
		if u, err := url.Parse(peerURL); err == nil {
			return text.Clip(u.Host, 80)
		}
	}
	return k.name(id)
}

// startupAllowance is how long a new member may take to start, and then to be promoted. kubeadm adds a member before it
// starts it.
const startupAllowance = 5 * time.Minute

// firstSeen has the time at which each member was first seen in some state.
type firstSeen map[uint64]time.Time

// age returns for how long a member has been in the state. The first call for it starts that time.
func (f firstSeen) age(id uint64, now time.Time) time.Duration {
	f[id] = cmp.Or(f[id], now)
	return now.Sub(f[id])
}

// judgeMembership judges what the members of each cluster report about each other.
func (c *checker) judgeMembership(r *check.Report) {
	clusters := make(map[health.EtcdPurpose][]*member)
	for _, m := range c.members {
		if m.list != nil { // otherwise the result of the endpoint has the reason
			clusters[m.state.Purpose] = append(clusters[m.state.Purpose], m)
		}
	}
	for _, purpose := range slices.Sorted(maps.Keys(clusters)) {
		name := "members"
		if purpose != health.MainEtcd {
			name += " for " + string(purpose)
		}
		members := clusters[purpose]
		c.judgePeers(r, r.About(name, purpose.Label()).Of(fault.EtcdQuorumKind).Fills(members[0].names()), members)
	}
}

func (c *checker) judgePeers(r *check.Report, subject *check.Subject, members []*member) {
	var disconnected []string // sentences such as "etcd-0 does not reach etcd-1"
	var unreached []string    // addresses
	for _, m := range members {
		for _, peer := range m.list {
			id := peer.GetID()
			// A member that has never reached a peer since it started does not report the peer.
			connected := m.exported.peerConnected[id]
			reported := m.exported.walFsync != nil && id != m.id
			if reported {
				peerContact.Bool(r, connected, m.host, m.known.name(id))
			}
			if peer.GetName() == "" { // it gets its name when it starts
				c.judgeUnstarted(r, subject, m, id)
				continue
			}
			if peer.GetIsLearner() && connected {
				c.judgeListedLearner(r, subject, m, id)
			}
			if reported && !connected && !c.mayBeNew(r, m, id) {
				disconnected = append(disconnected, m.known.name(m.id)+" does not reach "+m.known.name(id))
				unreached = append(unreached, m.known.address(id))
			}
		}
	}
	if len(disconnected) == 0 {
		return
	}
	slices.Sort(disconnected)
	finding := subject.Warning("has members that do not reach each other: %s", strings.Join(disconnected, ", "))
	for _, address := range unreached {
		finding.Suspects(fault.Etcd, address)
	}
}

// mayBeNew reports whether a peer may have yet to start. A list that is taken from the metrics does not say so.
func (c *checker) mayBeNew(r *check.Report, m *member, id uint64) bool {
	_, wasReached := m.exported.peerConnected[id]
	return m.hasRefused && !wasReached && c.unstartedSince.age(id, r.Now()) < startupAllowance
}

func (c *checker) judgeUnstarted(r *check.Report, subject *check.Subject, m *member, id uint64) {
	if c.unstartedSince.age(id, r.Now()) >= startupAllowance {
		subject.Warning("has a member that has never started: %s; start it, or remove it with etcdctl member remove %s", m.known.address(id), m.known.name(id))
	}
}

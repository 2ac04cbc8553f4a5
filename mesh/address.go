package mesh

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/base/wake"
)

const (
	// addressInterval is how often this node asks others from where its connections come, until
	// one of them has reached it.
	addressInterval = 4 * time.Second
	// maxUnreached is how many times in a row others have to name another address. By then they
	// have tried to connect to this node.
	maxUnreached = 3
	// maxAsked is how many nodes are asked each time.
	maxAsked = 8
	// moveTimeout is how long the agent may take to start anew at a learned address.
	moveTimeout = 30 * time.Second
)

// learnedAddress is the address from which this node's connections arrive at other nodes, if
// that is not the advertised one and no node has connected to this one.
type learnedAddress struct {
	mu    sync.Mutex
	ip    netip.Addr // the zero value if the advertised address is not known to be wrong
	since time.Time
	saved bool // for the next run
}

// get returns the address, and since when it has been known.
func (l *learnedAddress) get() (netip.Addr, time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.ip, l.since
}

func (l *learnedAddress) set(ip netip.Addr, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if ip == l.ip {
		return
	}
	l.ip = ip
	l.since = now
	l.saved = false
}

func (l *learnedAddress) setSaved(ip netip.Addr) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.saved = ip.IsValid() && ip == l.ip
}

func (l *learnedAddress) isSaved() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.saved
}

// learnAddress finds out whether this node advertises an address at which no other reaches it.
// It ends when another node has connected to this one, or ctx ends.
func (m *Mesh) learnAddress(ctx context.Context) {
	tick := time.NewTicker(addressInterval)
	defer tick.Stop()
	unreached := 0
	for !m.transport.Reached() {
		seen := m.askForAddress(ctx)
		switch {
		case !seen.IsValid(): // no other node answers
		case seen == m.advertisedIP():
			unreached = 0
			m.learned.set(netip.Addr{}, m.cfg.Now())
		default:
			unreached++
		}
		if seen.IsValid() && unreached >= maxUnreached {
			m.learned.set(seen, m.cfg.Now())
			wake.Up(m.saveSoon)
		}
		if !wake.Wait(ctx, tick.C) {
			return
		}
	}
	m.learned.set(netip.Addr{}, m.cfg.Now())
}

// askForAddress returns the address from which the connections of this node arrive at most of
// the others. It is the zero value if that is not known.
func (m *Mesh) askForAddress(ctx context.Context) netip.Addr {
	ctx, cancel := context.WithTimeout(ctx, addressInterval)
	defer cancel()
	nodes := m.transport.Connected()
	if len(nodes) == 0 {
		return m.addressTowardsSeeds()
	}
	slices.Sort(nodes)
	answers := map[netip.Addr]int{}
	var most netip.Addr
	for _, node := range nodes[:min(len(nodes), maxAsked)] {
		seen, err := m.transport.SeenAs(ctx, node)
		if err != nil || !seen.IsGlobalUnicast() {
			continue
		}
		answers[seen]++
		if answers[seen] > answers[most] {
			most = seen
		}
	}
	return most
}

// addressTowardsSeeds returns the address from which this host reaches the seeds. It is used when
// there are members, but no connections to them. Then all may advertise the same useless address,
// because the names of the seeds could not be resolved when they started.
func (m *Mesh) addressTowardsSeeds() netip.Addr {
	if len(m.members()) <= 1 {
		return netip.Addr{}
	}
	ip := m.membership.SeedRoute()
	if !m.membership.CanAdvertise(ip) {
		return netip.Addr{}
	}
	return ip
}

// advertisedIP returns the host of GossipAddr.
func (m *Mesh) advertisedIP() netip.Addr {
	address, _ := netip.ParseAddrPort(m.GossipAddr()) // it is always valid
	return address.Addr().Unmap()
}

// Moved reports whether a new Mesh would advertise a better address than GossipAddr: this host
// has another one now, or others reach it at another one. It is false if the address was
// configured.
func (m *Mesh) Moved() bool {
	if m.membership.Moved() {
		return true
	}
	ip, _ := m.learned.get()
	return m.learned.isSaved() && m.membership.CanAdvertise(ip)
}

// wrongAddress says why no other node reaches this one, and what to do. It is empty if that is
// not so, or the agent is about to advertise another address by itself.
func (m *Mesh) wrongAddress() string {
	ip, since := m.learned.get()
	if !ip.IsValid() {
		return ""
	}
	if m.membership.CanAdvertise(ip) && m.cfg.Now().Sub(since) < moveTimeout {
		return ""
	}
	return fmt.Sprintf("that is %s, but its connections come from %s; start its agent with --mesh.advertise=%s, or with another address that leads to it",
		m.advertisedIP(), ip, ip)
}

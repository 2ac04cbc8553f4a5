// Package membership knows which nodes there are and at which addresses, by the
// gossip of serf. What it says of a node's health is a hint only. No other
// package of the mesh knows serf.
package membership

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"
	"github.com/hashicorp/serf/serf"

	"github.com/grapevine-mesh/grapevine/internal/base/beat"
	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
	"github.com/grapevine-mesh/grapevine/internal/base/wake"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

// Config configures a Membership. Fields without a comment are required.
type Config struct {
	Node      string
	Version   string   // of the program
	Bind      string   // host:port, TCP and UDP
	Advertise string   // host[:port] at which others reach it; "": the bound address
	Seeds     []string // host[:port] of nodes to join; may be empty
	// FindSeeds returns further ones. It is called when this node knows no other; may be nil.
	FindSeeds   func(context.Context) ([]string, error)
	Keys        [][]byte          // the first to send, all to receive
	Tags        map[string]string // of the operator; may be nil
	MaxMembers  int
	ForgetAfter time.Duration
	Now         func() time.Time
	Log         io.Writer   // for lines of serf and memberlist
	Refused     func(error) // is called for connections and members that are refused
	Resolve     func(ctx context.Context, host string) ([]netip.Addr, error)
	// Addresses returns the addresses of this host that others may reach.
	Addresses func() []netip.Addr
	// Route returns the address of this host from which packets to another one are sent.
	Route func(to netip.Addr) (netip.Addr, error)
	// LearnedAddress is the one at which other nodes have reached an earlier run. It may be
	// the zero value.
	LearnedAddress netip.Addr
	// Changed is called when the members may have changed.
	Changed func(map[string]clusterview.Member)
	// Transport replaces the network of the host in tests; may be nil.
	Transport memberlist.Transport
}

// Membership is safe for concurrent use.
type Membership struct {
	cfg        Config
	serf       *serf.Serf
	keyring    *memberlist.Keyring
	advertised string // host:port at which others reach it
	detected   detectedAddress
	events     chan serf.Event
	namesakes  namesakes

	joining     sync.Mutex // serf joins one address at a time
	aloneReason atomic.Pointer[health.Result]
	members     atomic.Pointer[map[string]clusterview.Member]
	// admitted is the number of new members since members was set. Some may be counted
	// more than once.
	admitted atomic.Int64
}

const (
	eventQueue = 1024
	// refreshInterval is how often the members are read although there was no event,
	// because serf may drop events.
	refreshInterval = 10 * time.Second
	// refreshDelay is the pause after an event, because many nodes may join at the same
	// time.
	refreshDelay = 100 * time.Millisecond
)

// Listen opens the port of the gossip. transport, web and echo are the other
// addresses at which this node listens. No other node is contacted yet.
func Listen(cfg Config, transport, web, echo string) (*Membership, error) {
	m := &Membership{cfg: cfg, events: make(chan serf.Event, eventQueue)}
	list, err := m.listen()
	if err != nil {
		return nil, err
	}
	m.serf, err = serf.Create(m.serfConfig(list, encodeTags(cfg, transport, web, echo)))
	if err != nil {
		return nil, errors.Join(err, list.Transport.Shutdown())
	}
	local := m.serf.Memberlist().LocalNode()
	m.advertised = net.JoinHostPort(local.Addr.String(), strconv.Itoa(int(local.Port)))
	m.refresh()
	return m, nil
}

// Run follows the members, and looks for more, until ctx ends. remembered are
// the addresses of members that an earlier run knew.
func (m *Membership) Run(ctx context.Context, remembered []string) {
	changed := make(chan struct{}, 1)
	var running sync.WaitGroup
	running.Go(func() { m.seekNodes(ctx, remembered) })
	running.Go(func() { m.receiveEvents(ctx, changed) })
	defer running.Wait()
	for {
		select {
		case <-ctx.Done():
			return
		case <-beat.After(refreshInterval):
		case <-changed:
			time.Sleep(refreshDelay)
		}
		m.refresh()
	}
}

// receiveEvents empties the queue of events. It takes no lock, because serf holds one
// while it waits for room in the queue.
func (m *Membership) receiveEvents(ctx context.Context, changed chan<- struct{}) {
	for wake.Wait(ctx, m.events) {
		wake.Up(changed)
	}
}

// refresh reads the members from serf.
func (m *Membership) refresh() {
	before := m.Members()
	now := m.cfg.Now()
	m.admitted.Store(0)
	members := map[string]clusterview.Member{}
	for _, s := range m.serf.Members() {
		member := decodeMember(s)
		member.Since = before[s.Name].Since
		if member.Since.IsZero() {
			member.Since = now
		}
		members[s.Name] = member
	}
	m.members.Store(&members)
	m.cfg.Changed(members)
}

// Members returns all members by name. The map is read-only.
func (m *Membership) Members() map[string]clusterview.Member {
	if members := m.members.Load(); members != nil {
		return *members
	}
	return nil
}

// NotifyMerge implements serf.MergeDelegate. It limits the members that the
// holder of a key can invent, and remembers those with the name of this node.
func (m *Membership) NotifyMerge(members []*serf.Member) error {
	known := m.Members()
	for _, s := range members {
		if s.Name == m.cfg.Node {
			m.namesakes.add(s, m.cfg.Now())
		}
		added := m.admitted.Load()
		if _, ok := known[s.Name]; !ok {
			added = m.admitted.Add(1)
		}
		if !ValidName(s.Name) || len(known)+int(added) > m.cfg.MaxMembers {
			err := fmt.Errorf("%.100q at %s: not a valid name, or more than %d members", s.Name, s.Addr, m.cfg.MaxMembers)
			m.cfg.Refused(err)
			return err
		}
	}
	return nil
}

const maxNameLength = 128

var validName = lazy.MustCompile(`^[A-Za-z0-9._-]+$`) // with the length in the pattern it takes 40 kB

// ValidName reports whether a node may have this name: letters, digits, hyphens,
// underscores and dots, as in the names of hosts.
func ValidName(name string) bool {
	return len(name) <= maxNameLength && validName.MatchString(name)
}

// Address returns the host:port at which others reach the gossip of this node.
func (m *Membership) Address() string { return m.advertised }

// Remove makes all nodes forget a member that has failed. It does not wait until they know.
func (m *Membership) Remove(name string) { _ = m.serf.RemoveFailedNode(name) }

// Leave tells the others that this node leaves, and closes the port.
func (m *Membership) Leave() error { return errors.Join(m.serf.Leave(), m.serf.Shutdown()) }

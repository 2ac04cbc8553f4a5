// Package spread brings the frames of all nodes to all nodes.
//
// The nodes are divided into groups by a hash of their names. A node sends each
// new frame to the others of its group and to one relay in each other group. A
// relay collects frames for a second and sends them on to its group. So a frame
// takes two hops and reaches each node about once. What gets lost is repaired:
// each node compares digests with one other node at a time.
//
//	publish.go   the first hop: a node sends its own frames
//	relay.go     the second hop
//	receive.go   messages from other nodes
//	exchange.go  repair
package spread

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/grapevine-mesh/grapevine/internal/base/beat"
	"github.com/grapevine-mesh/grapevine/internal/base/wake"
	"github.com/grapevine-mesh/grapevine/mesh/store"
)

// Transport carries messages between nodes that have proved their names.
type Transport interface {
	// Send sends a message to nodes without waiting. A node that is too slow or
	// cannot be reached does not get it.
	Send(nodes []string, message []byte)
	// Call sends a request to a node and returns the answer.
	Call(ctx context.Context, node string, request []byte) ([]byte, error)
	// Reachable reports whether the last attempt to reach a node succeeded.
	Reachable(node string) bool
}

// Config configures a Spread. All fields are required.
type Config struct {
	Node      string
	Store     *store.Store
	Transport Transport
	Now       func() time.Time
	// Received is called with the result for each frame that arrives: nil,
	// store.ErrOld, or why it was refused. pushed is whether the peer sent it without
	// being asked.
	Received func(peer string, pushed bool, err error)
	// Repaired is called with the result of each exchange of digests.
	Repaired func(peer string, err error)
	// Lost returns nodes that are not reached. Now and then one of them is tried, so
	// that the end of a partition is noticed.
	Lost func() []string
}

// Spread is safe for concurrent use.
type Spread struct {
	cfg      Config
	requests chan objectRequest // sent by Run
	// comparedAt is when the last exchange of digests began that did not fail.
	comparedAt atomic.Pointer[time.Time]

	mu      sync.Mutex
	members []string                // nodes that keep everything, sorted; this one may not be among them
	groups  int                     // number of groups into which members are divided
	layouts map[int]*layout         // by number of groups
	relayed map[string]relayedFrame // frames to send on, by node
}

const (
	flushInterval  = time.Second
	repairInterval = 2 * time.Second
	sweepInterval  = 10 * time.Second
	// maxExchanges is how many exchanges this node runs at the same time. A
	// peer that hangs blocks one of them.
	maxExchanges = 4
)

// New returns a Spread without members.
func New(cfg Config) *Spread {
	return &Spread{
		cfg:      cfg,
		requests: make(chan objectRequest, maxExchanges),
		groups:   1,
		layouts:  map[int]*layout{},
		relayed:  map[string]relayedFrame{},
	}
}

// SetMembers sets the nodes that keep everything: see SelectKeepers. If this node is not
// one of them, it sends its frames to one that is.
func (s *Spread) SetMembers(names []string) {
	names = slices.Sorted(slices.Values(names))
	s.mu.Lock()
	defer s.mu.Unlock()
	if slices.Equal(names, s.members) {
		return
	}
	s.members = names
	s.groups = countGroups(len(names), s.groups)
	clear(s.layouts)
}

// Keepers returns the nodes to ask for the values of all nodes, in order of
// preference; nil if this node keeps them itself.
func (s *Spread) Keepers() []string { return s.currentLayout().keepers }

// Run relays frames, repairs what got lost, and forgets old nodes until ctx ends.
func (s *Spread) Run(ctx context.Context) {
	var exchanges errgroup.Group
	exchanges.SetLimit(maxExchanges)
	defer exchanges.Wait() //nolint:errcheck // errors are passed to Repaired
	startExchange := func(peer string, m message) {
		exchanges.TryGo(func() error {
			s.cfg.Repaired(peer, s.exchange(ctx, peer, m))
			return nil
		})
	}
	// Nodes that are started at the same time must not send at the same time.
	wake.Sleep(ctx, rand.N(flushInterval))
	flush := beat.After(flushInterval)
	repair := beat.After(repairInterval)
	sweep := beat.After(sweepInterval)
	for {
		select {
		case <-ctx.Done():
			return
		case <-flush:
			flush = beat.After(flushInterval)
			s.Flush()
		case <-repair:
			repair = beat.After(repairInterval)
			if peer := s.choosePeer(); peer != "" {
				startExchange(peer, message{})
			}
		case <-sweep:
			sweep = beat.After(sweepInterval)
			s.cfg.Store.Sweep()
		case r := <-s.requests:
			startExchange(r.peer, r.message)
		}
	}
}

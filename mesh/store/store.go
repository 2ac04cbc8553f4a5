// Package store holds the replicated state of the mesh on one node: the newest
// frame of every node, and the schemas, identities and facts that frames refer to. It
// decides which frames are newer, which are refused, and when a node is
// forgotten. It opens no connections.
package store

import (
	"crypto/ed25519"
	"sync"
	"sync/atomic"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/mesh/frame"
)

// Credentials prove which keys belong to which node.
type Credentials interface {
	// FrameKey returns the key that a node signs its frames with, if identity
	// proved at the given time that the key belongs to that node.
	FrameKey(node string, identity []byte, at time.Time) (ed25519.PublicKey, error)
	// Signer returns this node's identity and the key that belongs to it.
	Signer() (identity []byte, key ed25519.PrivateKey)
}

// Config configures a Store. All fields are required, except LastEpoch.
type Config struct {
	Node        string
	Cluster     string
	Credentials Credentials
	MaxNodes    int           // nodes held at most; as many again may have left
	ForgetAfter time.Duration // a node is removed when its newest frame is this old
	Now         func() time.Time
	Address     func() string // host:port of this agent, to tell it from others with the same name
	LastEpoch   uint64        // of the previous run of this node; 0 if it is not known
}

// Store is safe for concurrent use.
type Store struct {
	cfg           Config
	resultChanges atomic.Uint64 // see ResultChanges

	mu           sync.Mutex
	version      frame.Version // of this node's newest frame
	identity     frame.Hash    // of this node, as in its newest frame
	conflict     nameConflict
	facts        ownFacts // as last published
	hasLeft      bool     // see Leave
	nodes        map[string]*node
	objects      map[frame.Hash]object
	index        *index          // nil when it has to be built again
	compact      bool            // keep only the results of other nodes
	notRequested map[string]bool // nodes whose frames were refused; emptied by Sweep
}

// node is the newest frame of a node.
type node struct {
	frame.Head
	raw              []byte
	rawWithoutValues []byte // nil until it is needed
	complete         bool   // raw has the values
	snapshot         *health.Snapshot
	lastSeen         time.Time // when the node was last known to be up: when the frame was made, or later
	arrived          time.Time
	lastChange       uint64 // number of the frame that last changed the results
	factsSince       uint64 // number of the first frame with these facts
	lastReport       *Node  // see Node.LastReport
}

// object is a schema, an identity or the facts of a node.
type object struct {
	raw    []byte        // compressed
	schema *frame.Schema // parsed from raw, if it is a schema
	facts  health.Facts  // parsed from raw, if it has facts
}

// New returns an empty store.
func New(cfg Config) *Store {
	return &Store{
		cfg:          cfg,
		conflict:     nameConflict{number: 1},
		version:      frame.Version{Epoch: cfg.LastEpoch + 1},
		nodes:        map[string]*node{},
		objects:      map[frame.Hash]object{},
		notRequested: map[string]bool{},
	}
}

// Node is what the store holds of a node.
type Node struct {
	frame.Head
	Snapshot *health.Snapshot // without schema and values if only results are kept
	LastSeen time.Time        // when the node was last known to be up
	Bytes    int              // size of the frame
	// LastReport is what a node that has left reported before. It is nil once that report has no
	// lease any more, and if another node has forgotten this one.
	LastReport *Node
}

// Nodes returns what is held of every node, sorted by name. This includes nodes that
// have left, and all agents that share a name.
func (s *Store) Nodes() []Node {
	s.mu.Lock()
	defer s.mu.Unlock()
	nodes := make([]Node, 0, len(s.nodes))
	for _, n := range s.currentIndex().nodes {
		nodes = append(nodes, n.export())
	}
	return nodes
}

func (n *node) export() Node {
	return Node{
		Head:       n.Head,
		Snapshot:   n.snapshot,
		LastSeen:   n.lastSeen,
		Bytes:      len(n.raw),
		LastReport: n.lastReport,
	}
}

// Newest returns the version and the size of this node's newest frame.
func (s *Store) Newest() (v frame.Version, bytes int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if n := s.nodes[s.ownName()]; n != nil {
		bytes = len(n.raw)
	}
	return s.version, bytes
}

// ResultChanges returns how many frames had other results or facts than the frame of the same
// node before them.
func (s *Store) ResultChanges() uint64 { return s.resultChanges.Load() }

// isUp reports whether a node has reported within its lease. It needs s.mu.
func (s *Store) isUp(name string) bool {
	n := s.nodes[name]
	return n != nil && !n.Left && s.cfg.Now().Sub(n.lastSeen) <= n.Lease
}

// replaceFrame replaces the frame of a node by one that was made at the given time. It
// needs s.mu.
func (s *Store) replaceFrame(f *frame.Frame, snapshot *health.Snapshot, made time.Time) {
	n := s.nodes[f.Node]
	if n == nil {
		n = &node{}
		s.nodes[f.Node] = n
	}
	sameEpoch := n.Version.Epoch == f.Version.Epoch
	if !sameEpoch {
		s.index = nil
	}
	lastChange := f.Version.Number
	if !sameResults(&n.Head, &f.Head) {
		s.resultChanges.Add(1)
	} else if sameEpoch && f.Version.Number-n.lastChange < refreshAfter {
		lastChange = n.lastChange
	}
	factsSince := f.Version.Number
	if sameEpoch && n.Facts == f.Facts {
		factsSince = n.factsSince
	}
	var lastReport *Node
	if f.Left && f.By == "" && !n.Left {
		lastReport = new(n.export())
	}
	*n = node{ // in place, because the index refers to n
		Head:       f.Head,
		raw:        f.Raw,
		complete:   f.HasValues(),
		snapshot:   snapshot,
		lastSeen:   made,
		arrived:    s.cfg.Now(),
		lastChange: lastChange,
		factsSince: factsSince,
		lastReport: lastReport,
	}
}

// Sweep removes nodes that have been silent for too long, and the objects
// that no frame refers to any more. Call it every few seconds.
func (s *Store) Sweep() {
	now := s.cfg.Now()
	s.mu.Lock()
	defer s.mu.Unlock()
	used := make(map[frame.Hash]object, len(s.objects))
	for name, n := range s.nodes {
		isOwn := name == s.ownName()
		if now.Sub(n.lastSeen) > s.cfg.ForgetAfter && !isOwn {
			delete(s.nodes, name)
			s.index = nil
			continue
		}
		if n.lastReport != nil && now.Sub(n.lastReport.LastSeen) > n.lastReport.Lease {
			n.lastReport = nil // its values take memory
		}
		used[n.Identity] = s.objects[n.Identity]
		if facts, ok := s.objects[n.Facts]; ok {
			used[n.Facts] = facts
		}
		keepsValues := !s.compact || isOwn
		if schema, ok := s.objects[n.Schema]; ok && keepsValues {
			used[n.Schema] = schema
		}
	}
	s.objects = used
	clear(s.notRequested)
}

package store

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/mesh/frame"
)

// Errors that Forget returns.
var (
	ErrUp      = errors.New("the node is up: stop its agent, and try again after 20 s")
	ErrUnknown = errors.New("there is no node of this name")
)

// tombstoneLease is the lease of a frame that says that its node has left. It has no
// meaning, but a frame without a lease is invalid.
const tombstoneLease = time.Second

// Publish makes a snapshot the newest frame of this node. It returns what other
// nodes need: the frame, and its schema, identity and facts if they are new. An error says
// why the frame lacks values or facts; it is valid nevertheless. After Leave there is no new
// frame, and the Delta is empty.
func (s *Store) Publish(snapshot health.Snapshot, lease time.Duration) (Delta, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.hasLeft {
		return Delta{}, nil
	}
	s.reclaimName()
	var last *frame.Schema
	previous := s.nodes[s.ownName()]
	if previous != nil {
		last = s.objects[previous.Schema].schema
	}
	schema, err := frame.NewSchema(snapshot.Schema, last)
	if err == nil && len(snapshot.Values) != schema.Width {
		err = fmt.Errorf("%d values for a schema of %d", len(snapshot.Values), schema.Width)
	}
	if err != nil {
		schema = &frame.Schema{}
		snapshot.Values = nil
	}
	head := frame.Head{
		Node:    s.ownName(),
		Version: s.nextVersion(),
		Lease:   lease,
		Schema:  schema.Hash,
		Address: s.conflictAddress(),
	}
	for _, r := range snapshot.Results {
		if r.Status == health.OK {
			head.OK++
		} else if len(head.Problems) < frame.MaxProblems {
			head.Problems = append(head.Problems, r)
		}
		if r.Ignored && len(head.Ignored) < frame.MaxProblems {
			head.Ignored = append(head.Ignored, r)
		}
	}
	if head.OK+len(head.Problems) < len(snapshot.Results) {
		snapshot.Facts = append(slices.Clip(snapshot.Facts), health.LeftOut("problems", frame.MaxProblems))
	}
	snapshot.Schema = schema.Series // in memory, nodes share equal parts of their schemas
	s.facts.update(snapshot.Facts)
	facts := s.facts.object
	head.Facts = s.facts.hash
	snapshot.Facts = facts.facts
	factsChanged := previous == nil || previous.Facts != head.Facts
	d := s.publish(head, &snapshot, object{raw: schema.Raw, schema: schema})
	if factsChanged && facts.raw != nil {
		s.objects[head.Facts] = facts
		d.Objects = append(d.Objects, facts.raw)
	}
	return d, errors.Join(err, s.facts.err)
}

// Leave makes a tombstone the newest frame of this node: a frame without values
// that tells the others to remove it. It stays the newest one, even if a snapshot
// is published while the node leaves.
func (s *Store) Leave() Delta {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.hasLeft = true
	head := frame.Head{
		Node:    s.ownName(),
		Version: s.nextVersion(),
		Lease:   tombstoneLease,
		Left:    true,
	}
	return s.publish(head, &health.Snapshot{Node: s.cfg.Node}, object{})
}

// Forget makes a tombstone for another node, which is gone for good. It may have left before. If it is
// alive after all, it receives the tombstone and comes back with a newer frame.
func (s *Store) Forget(node string) (Delta, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	n := s.nodes[node]
	if n == nil || n.By != "" {
		return Delta{}, ErrUnknown
	}
	if s.isUp(node) {
		return Delta{}, ErrUp
	}
	head := frame.Head{
		Node:    node,
		Version: frame.Version{Epoch: n.Version.Epoch, Number: n.Version.Number + 1},
		Lease:   tombstoneLease,
		Left:    true,
		By:      s.cfg.Node,
	}
	return s.publish(head, &health.Snapshot{Node: node}, object{}), nil
}

// HasForgotten reports whether the newest frame of a node is a tombstone that Forget has made here.
func (s *Store) HasForgotten(node string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	n := s.nodes[node]
	return n != nil && n.By == s.cfg.Node
}

// nextVersion returns the version of the next frame of this node. It needs s.mu.
func (s *Store) nextVersion() frame.Version {
	s.version.Number++
	return s.version
}

// publish signs a frame and stores it. schema is empty if the frame has no values. It
// needs s.mu.
func (s *Store) publish(head frame.Head, snapshot *health.Snapshot, schema object) Delta {
	now := s.cfg.Now()
	identity, key := s.cfg.Credentials.Signer()
	head.Identity = frame.HashOf(identity)
	s.identity = head.Identity
	f := frame.Sign(head, snapshot.Values, now, s.cfg.Cluster, key)
	d := Delta{Updates: []Update{{Frame: f.Raw}}}
	s.addNewObject(&d, head.Schema, schema)
	s.addNewObject(&d, head.Identity, object{raw: identity})
	s.replaceFrame(f, snapshot, now)
	return d
}

// addNewObject stores an object and adds it to d, unless it has been stored before.
func (s *Store) addNewObject(d *Delta, hash frame.Hash, o object) {
	if _, known := s.objects[hash]; known || o.raw == nil {
		return
	}
	s.objects[hash] = o
	d.Objects = append(d.Objects, o.raw)
}

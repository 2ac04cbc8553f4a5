package diagnosis

import (
	"slices"
	"strings"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

// recoveryTime is how long after the end of a cause its effects may take to recover, and how long
// Kubernetes may still send requests to pods of a node that is no longer in service.
const recoveryTime = 2 * time.Minute

// sighting is a node as it was last listed.
type sighting struct {
	Node
	lastInService time.Time
	lastListed    time.Time
	isMissed      bool // in the last diagnosis, it had left and its address did not answer
}

// The kinds of maintenance that the diagnosis tells apart.
const (
	cordoned   = "cordoned" // the pods of the node go on
	startingUp = "starting up"
)

// nodesAway returns the nodes that have lately left, or announced that they are shutting down or
// starting up. One that has left stays among them for as long as others miss it.
func (e *Engine) nodesAway(s *Status) (all []Node) {
	for _, n := range s.Nodes {
		service := e.nodes[n.Node].lastInService
		if n.Maintenance == "" || n.Maintenance == cordoned {
			service = s.Time
		}
		e.nodes[n.Node] = sighting{Node: n, lastInService: service, lastListed: s.Time}
	}
	for name, n := range e.nodes {
		switch since := s.Time.Sub(n.lastInService); {
		case since > recoveryTime && !n.isMissed:
			delete(e.nodes, name)
		case since > 0:
			if !n.lastListed.Equal(s.Time) {
				n.Up = false
				n.Member = clusterview.Left
			}
			n.AgeSeconds = new(since.Seconds())
			all = append(all, n.Node)
		}
	}
	slices.SortFunc(all, func(a, b Node) int { return strings.Compare(a.Node, b.Node) })
	return all
}

type result struct{ node, check, subject string }

// effect is a problem that follows from another one.
type effect struct {
	cause string    // ID of its root
	last  time.Time // when it was last seen to follow
}

// recallEffects says of each problem which cause it has followed from lately.
func (e *Engine) recallEffects(s *Status) {
	stillThere := make(map[result]effect, len(e.effects)) // what recovers and fails again is a new problem
	for i := range s.Problems {
		p := &s.Problems[i]
		r := result{p.Node, p.Check, p.Subject}
		if before, ok := e.effects[r]; ok && s.Time.Sub(before.last) <= recoveryTime {
			p.Followed = before.cause
			stillThere[r] = before
		}
	}
	e.effects = stillThere
}

// rememberEffects keeps what follows from a cause, for when the cause is over.
func (e *Engine) rememberEffects(cause string, effects []Group, now time.Time) {
	for i := range effects {
		for _, p := range effects[i].problems {
			// A member that is still down when the others have a quorum is not recovering, nor is
			// what was wrong long before.
			if p.cause.isQuorum || p.Start().Add(time.Minute).Before(p.cause.Start()) {
				continue
			}
			e.effects[result{p.Node, p.Check, p.Subject}] = effect{cause, now}
		}
		e.rememberEffects(cause, effects[i].Effects, now)
	}
}

// nameReasons gives each reason an ID. One that had an ID in the last diagnosis keeps it, so that its alert continues.
func (e *Engine) nameReasons(reasons []reason) {
	ids := map[reason]string{}
	taken := map[string]bool{}
	for _, r := range reasons {
		if id, known := e.reasonIDs[r]; known {
			ids[r] = id
			taken[id] = true
		}
	}
	for _, r := range reasons {
		switch {
		case ids[r] != "":
		case taken[r.id]:
			ids[r] = r.id + " " + string(r.form)
		default:
			ids[r] = r.id
			taken[r.id] = true
		}
	}
	e.reasonIDs = ids
}

package asker

import (
	"iter"
	"slices"
	"strconv"
	"time"

	"github.com/cespare/xxhash/v2"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

const (
	// places is how many of all nodes may ask in a round, and how many of those that wait.
	places = 5
	// round is how long an order of the nodes lasts. It changes, so that no node keeps its place.
	round = 10 * time.Second
	// announceTime is how long a fact may take to reach all nodes of a large cluster.
	announceTime = 18 * time.Second
)

// Queue limits how many agents of the cluster send an expensive request about their own node. The first few of all nodes
// ask at once, so that a large outage is not seen later than a small one. The others announce that they wait, and the
// first few of those ask, too. Only the runs of one check use it.
type Queue struct {
	Env *check.Env
	Job string

	since time.Time // when this agent began to wait; zero: it does not
}

// Turn reports whether this agent may ask in this run. Each run has to call it.
func (q *Queue) Turn(r *check.Report, hasQuestion bool) bool {
	now := r.Now()
	if !hasQuestion {
		q.since = time.Time{}
		return false
	}
	if q.Env.Members == nil {
		return true
	}
	if q.since.IsZero() {
		if q.hasPlace(now, q.allNodes) {
			return true
		}
		q.since = now
	}
	r.Fact(health.CanAsk, q.Job, "true")
	rivals := iter.Seq[string](q.allNodes)
	if now.Sub(q.since) >= announceTime {
		rivals = slices.Values(q.Env.Members.Candidates(q.Job))
	}
	return q.hasPlace(now, rivals)
}

func (q *Queue) allNodes(yield func(string) bool) {
	nodes := q.Env.Members.View().Nodes
	for i := range nodes {
		if nodes[i].Up && !yield(nodes[i].Name) {
			return
		}
	}
}

func (q *Queue) hasPlace(now time.Time, rivals iter.Seq[string]) bool {
	salt := strconv.FormatInt(now.Truncate(round).Unix(), 10)
	own := xxhash.Sum64String(salt + q.Env.Node)
	ahead := 0
	for rival := range rivals {
		if xxhash.Sum64String(salt+rival) < own {
			ahead++
		}
		if ahead == places {
			return false
		}
	}
	return true
}

package history

import (
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/change"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

// failoverTime is how long it may take until all addresses of a node have been seen on other nodes.
const failoverTime = time.Minute

// failovers turns the moves of virtual addresses into changes.
type failovers struct {
	started time.Time                // earlier moves are in the file already, or are fetched from other nodes
	seen    map[netip.Addr]time.Time // the last move of each address
	latest  map[string]*failover     // by the node that has lost the addresses
}

// failover is the addresses that have left one node together, the first to move first.
type failover struct{ moved clusterview.Holders }

// update returns the events that are new or have grown.
func (f *failovers) update(v *clusterview.View) (events []Event) {
	if f.started.IsZero() {
		f.started = v.Time.Truncate(time.Second)
		f.latest = map[string]*failover{}
	}
	holders := v.Holders()
	if len(holders) == 0 { // another agent may be about to report them
		return nil
	}
	slices.SortStableFunc(holders, func(a, b health.Holder) int { return a.Since.Compare(b.Since) })
	seen := make(map[netip.Addr]time.Time, len(holders))
	var grown []*failover
	for _, h := range holders {
		seen[h.Address] = h.Since
		hasMoved := h.From != "" && len(h.Nodes) == 1 && h.Nodes[0] != h.From
		isNew := !h.Since.Equal(f.seen[h.Address]) && !h.Since.Before(f.started)
		if !hasMoved || !isNew {
			continue
		}
		if last := f.latest[h.From]; last == nil || !last.includes(h) {
			f.latest[h.From] = &failover{}
		}
		current := f.latest[h.From]
		current.moved = append(current.moved, h)
		if !slices.Contains(grown, current) {
			grown = append(grown, current)
		}
	}
	for _, current := range grown {
		events = append(events, current.event(v.Time))
	}
	f.seen = seen
	maps.DeleteFunc(f.latest, func(_ string, old *failover) bool { return v.Time.Sub(old.moved[0].Since) > time.Hour })
	return events
}

// includes reports whether another move from the same node is a part of the failover.
func (f *failover) includes(h health.Holder) bool {
	hasMovedBefore := slices.ContainsFunc(f.moved, func(other health.Holder) bool { return other.Address == h.Address })
	return !hasMovedBefore && h.Since.Sub(f.moved[0].Since) <= failoverTime
}

// event is a change on the node that has lost the addresses.
func (f *failover) event(now time.Time) Event {
	const maxNamed = 3
	first := f.moved[0]
	from := text.Clip(first.From, 253)
	to := text.Clip(text.List(slices.Sorted(maps.Keys(f.moved.ByNode())), maxNamed), 800)
	c := change.Change{Key: change.Key{Kind: change.Failover, Name: "virtual addresses"}, Time: first.Since, What: "moved to " + to}
	e := changeEvent(from, "failover "+health.TimeValue(first.Since), change.Record{Change: c, First: c.Time}, now)
	e.Text = "failover from " + from + " to " + to + ": " + f.moved.Sorted().List(maxNamed)
	return e
}

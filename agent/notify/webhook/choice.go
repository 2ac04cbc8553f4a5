package webhook

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/notify/alert"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

// election decides which node sends to one receiver. The nodes agree on that through their metrics.
type election struct {
	name     string        // of the receiver; the same on all nodes
	pause    time.Duration // how long this node leaves the receiver to the others after a failure
	handover time.Duration // how long this node waits before it sends instead of another one

	otherSentAt    time.Time          // when another node was last the sender
	otherSuccesses map[string]float64 // the last value of successMetric, by node

	mu        sync.Mutex // guards what follows, and is held only to write it or to read it for metrics
	state     deliveryState
	isSending bool // whether a message is on its way, and its result is not noted yet
	canSend   bool // whether this node gets the metrics of all others
	isChosen  bool // whether this node is one of the few that may send
}

// learnSuccesses ends the failure of this node when the receiver has accepted a message from another one.
func (e *election) learnSuccesses(view *clusterview.View) {
	e.mu.Lock()
	defer e.mu.Unlock()
	maps.DeleteFunc(e.otherSuccesses, func(node string, _ float64) bool {
		_, isKnown := view.Node(node)
		return !isKnown
	})
	for i := range view.Nodes {
		node := &view.Nodes[i]
		if node.Name == view.Self {
			continue
		}
		if success, ok := e.gauge(node, successMetric); ok && success != e.otherSuccesses[node.Name] {
			e.otherSuccesses[node.Name] = success // only the change counts, because clocks may disagree
			e.state.failure = nil                 // a pause remains, in which that node goes on
		}
	}
}

// candidate is a node that can send.
type candidate struct {
	isWorking  bool
	isRetrying bool // its last attempt has failed, and the pause after that is over
	isSending  bool
}

// self returns this node as a candidate. The caller holds mu.
func (e *election) self(now time.Time) candidate {
	if now.Sub(e.state.failedAt) < e.pause {
		return candidate{}
	}
	return candidate{isWorking: e.state.failure == nil, isRetrying: e.state.failure != nil}
}

// isSender reports whether this node is the one that sends. That is the first of the few chosen nodes for which the
// receiver works. If it works for none, it is the first that is ready to try again.
func (e *election) isSender(view *clusterview.View, now time.Time) bool {
	candidates := e.otherCandidates(view)
	e.mu.Lock()
	defer e.mu.Unlock()
	e.canSend = view.Complete
	if e.canSend {
		candidates[view.Self] = e.self(now)
	}
	chosen := alert.ChooseSenders(slices.Collect(maps.Keys(candidates)))
	e.isChosen = slices.Contains(chosen, view.Self)

	first := slices.IndexFunc(chosen, func(node string) bool { return candidates[node].isWorking })
	if first < 0 {
		first = slices.IndexFunc(chosen, func(node string) bool { return candidates[node].isRetrying })
	}
	if first < 0 {
		return false
	}
	if chosen[first] != view.Self {
		e.otherSentAt = now
		return false
	}
	for _, c := range candidates {
		if c.isSending { // it may be the same message
			return false
		}
	}
	return now.Sub(e.otherSentAt) >= e.handover
}

// otherCandidates returns the other nodes that can send, by name.
func (e *election) otherCandidates(view *clusterview.View) map[string]candidate {
	candidates := map[string]candidate{}
	for i := range view.Nodes {
		node := &view.Nodes[i]
		if !node.Up || node.Name == view.Self {
			continue
		}
		if working, ok := e.gauge(node, workingMetric); ok {
			retrying, _ := e.gauge(node, retryingMetric)
			sending, _ := e.gauge(node, sendingMetric)
			candidates[node.Name] = candidate{isWorking: working == 1, isRetrying: retrying == 1, isSending: sending == 1}
		}
	}
	return candidates
}

package webhook

import (
	"maps"
	"slices"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/notify/alert"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

// handover is how long a node waits before it sends instead of another one. Until then, it has learned all that
// the other one has told.
const handover = 30 * time.Second

// learn takes over what other nodes have told the receiver.
func (r *receiver) learn(view *clusterview.View, now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.told.expire(now)
	maps.DeleteFunc(r.otherSuccesses, func(node string, _ float64) bool {
		_, isKnown := view.Node(node)
		return !isKnown
	})
	for i := range view.Nodes {
		node := &view.Nodes[i]
		if node.Name == view.Self {
			continue
		}
		if success, ok := r.gauge(node, successMetric); ok && success != r.otherSuccesses[node.Name] {
			r.otherSuccesses[node.Name] = success // only the change counts, because clocks may disagree
			r.state.failure = nil                 // a pause remains, in which that node goes on
		}
		for id, t := range r.sharedBy(node.Snapshot) {
			if r.told.learn(id, t, now) {
				r.isUnsaved = true
			}
		}
	}
}

// candidate is a node that can send.
type candidate struct {
	isWorking  bool
	isRetrying bool // its last attempt has failed, and the pause after that is over
	isSending  bool
}

func (d *deliveryState) candidate(now time.Time) candidate {
	if now.Sub(d.failedAt) < retryDelay {
		return candidate{}
	}
	return candidate{isWorking: d.failure == nil, isRetrying: d.failure != nil}
}

// isSender reports whether this node is the one that sends. That is the first of the few chosen nodes for which the
// receiver works. If it works for none, it is the first that is ready to try again.
func (r *receiver) isSender(view *clusterview.View, now time.Time) bool {
	candidates := r.otherCandidates(view)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.canSend = view.Complete
	if r.canSend {
		candidates[view.Self] = r.state.candidate(now)
	}
	chosen := alert.ChooseSenders(slices.Collect(maps.Keys(candidates)))
	r.isChosen = slices.Contains(chosen, view.Self)

	first := slices.IndexFunc(chosen, func(node string) bool { return candidates[node].isWorking })
	if first < 0 {
		first = slices.IndexFunc(chosen, func(node string) bool { return candidates[node].isRetrying })
	}
	if first < 0 {
		return false
	}
	if chosen[first] != view.Self {
		r.otherSentAt = now
	}
	for _, c := range candidates {
		if c.isSending { // it may be the same message
			return false
		}
	}
	return now.Sub(r.otherSentAt) >= handover
}

// otherCandidates returns the other nodes that can send, by name.
func (r *receiver) otherCandidates(view *clusterview.View) map[string]candidate {
	candidates := map[string]candidate{}
	for i := range view.Nodes {
		node := &view.Nodes[i]
		if !node.Up || node.Name == view.Self {
			continue
		}
		if working, ok := r.gauge(node, workingMetric); ok {
			retrying, _ := r.gauge(node, retryingMetric)
			sending, _ := r.gauge(node, sendingMetric)
			candidates[node.Name] = candidate{isWorking: working == 1, isRetrying: retrying == 1, isSending: sending == 1}
		}
	}
	return candidates
}

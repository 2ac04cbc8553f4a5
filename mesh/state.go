package mesh

import (
	"context"
	"encoding/json"
	"net/netip"
	"slices"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"

	"github.com/grapevine-mesh/grapevine/internal/base/beat"
	"github.com/grapevine-mesh/grapevine/internal/base/savedfile"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
	"github.com/grapevine-mesh/grapevine/mesh/spread"
)

// savedState is what a node saves for its next run: the epoch of its frames, and where
// others are, in case all seeds are down. A node that loses it learns both from the
// others, so it also runs with a broken disk.
type savedState struct {
	Epoch uint64   `json:"epoch"`
	Peers []string `json:"peers"` // host:port of their gossip, sorted
	// Address is the one from which connections of this node arrive at others, if it was not
	// the detected one.
	Address netip.Addr `json:"address,omitzero"`
}

const (
	// maxSavedPeers is enough for some of them to be alive.
	maxSavedPeers = 64
	saveInterval  = 10 * time.Second
)

// loadState reads the file of the previous run.
func loadState(file string, logger log.Logger) savedState {
	state, err := savedfile.Load[savedState](file)
	if err != nil {
		_ = level.Warn(logger).Log("msg", "what an earlier run knew cannot be read", "err", err)
	}
	return state
}

// saveState writes what the next run needs, whenever that has changed, until ctx
// ends.
func (m *Mesh) saveState(ctx context.Context) {
	state := m.savedState
	isSaved := false
	for ctx.Err() == nil {
		version, _ := m.store.Newest()
		next := state.update(version.Epoch, m.cfg.Node, m.members())
		next.Address = state.Address
		learned, _ := m.learned.get()
		if m.membership.CanAdvertise(learned) {
			next.Address = learned
		}
		if !isSaved || !next.equal(state) {
			err := next.save(m.cfg.StateFile)
			if err != nil {
				m.counters.warn("the next run will not know what this one knows", err)
			}
			isSaved = err == nil
			state = next
		}
		if isSaved {
			m.learned.setSaved(state.Address)
		}
		select {
		case <-ctx.Done():
		case <-m.saveSoon:
		case <-beat.After(saveInterval):
		}
	}
}

func (s savedState) equal(other savedState) bool {
	return s.Epoch == other.Epoch && s.Address == other.Address && slices.Equal(s.Peers, other.Peers)
}

// update returns what to save now. It stays the same while the members do.
func (s savedState) update(epoch uint64, self string, members map[string]clusterview.Member) savedState {
	var names []string
	for name, member := range members {
		if name != self && member.State != clusterview.Left {
			names = append(names, name)
		}
	}
	if len(names) == 0 { // the node is alone, perhaps only for a moment
		return savedState{Epoch: epoch, Peers: s.Peers}
	}
	names = spread.Preferred(self, names)
	next := savedState{Epoch: epoch}
	for _, name := range names[:min(len(names), maxSavedPeers)] {
		next.Peers = append(next.Peers, members[name].Gossip)
	}
	slices.Sort(next.Peers)
	return next
}

func (s savedState) save(file string) error {
	b, err := json.MarshalIndent(s, "", "  ")
	if err != nil {
		return err
	}
	return savedfile.Replace(file, append(b, '\n'))
}

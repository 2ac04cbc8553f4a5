package silence

import (
	"time"

	"github.com/go-kit/log/level"

	"github.com/grapevine-mesh/grapevine/internal/base/blocking"
	"github.com/grapevine-mesh/grapevine/internal/base/savedfile"
)

// savedState is what the next run of the agent needs if all agents restart at once.
type savedState struct {
	Time     time.Time         `json:"time"`     // of the records, by the clock of this node
	Silences map[string]record `json:"silences"` // by ID
}

func (b *Book) restore(now time.Time) {
	saved, err := savedfile.Load[savedState](b.cfg.File)
	if err != nil {
		level.Warn(b.cfg.Logger).Log("msg", "the saved silences cannot be read; the other agents know them, too", "err", err)
	}
	age := max(0, now.Sub(saved.Time)) // a clock that was set back must not add time
	for id, r := range saved.Silences {
		if r.isValid() {
			b.merge(id, r, now.Add(-age), now)
		}
	}
	b.isUnsaved = false
}

// save writes the file if an entry has changed.
func (b *Book) save() error {
	b.saving.Lock()
	defer b.saving.Unlock()
	state, isUnsaved := b.takeUnsaved()
	if !isUnsaved {
		return nil
	}
	_, err := blocking.TryOn(&b.disk, func() (struct{}, error) { return struct{}{}, savedfile.Save(b.cfg.File, state) }, nil)
	if err == nil {
		b.saveFailures.Clear()
		return nil
	}
	if b.saveFailures.Add(err) {
		level.Warn(b.cfg.Logger).Log("msg", "the silences cannot be saved; after a restart this agent has only those that other agents know", "err", err)
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.isUnsaved = true
	return err
}

func (b *Book) takeUnsaved() (state savedState, isUnsaved bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if !b.isUnsaved {
		return state, false
	}
	b.isUnsaved = false
	state = savedState{Time: time.Now(), Silences: map[string]record{}}
	for id, e := range b.entries {
		state.Silences[id] = e.record(state.Time)
	}
	return state, true
}

package inventory

import (
	"bytes"
	"encoding/json"
	"slices"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"

	"github.com/grapevine-mesh/grapevine/internal/base/savedfile"
	"github.com/grapevine-mesh/grapevine/internal/view/change"
)

const lastGoodVersion = 1

// lastGoodFile keeps the last good state across restarts. Its file is written when the first thing changes.
type lastGoodFile struct {
	lastGood
	path       string
	logger     log.Logger
	loaded     time.Time
	older      []change.ProblemID // Problems, as loaded
	saved      []byte
	saveFailed bool
}

func loadLastGood(path string, logger log.Logger, now time.Time) *lastGoodFile {
	f := &lastGoodFile{lastGood: lastGood{Version: lastGoodVersion}, path: path, logger: logger, loaded: now}
	saved, err := readSaved[lastGood](path)
	if err != nil {
		level.Warn(logger).Log("msg", "changes from before this start will not be shown beside causes", "file", path, "err", err)
	} else if saved.Version == lastGoodVersion {
		f.Trials = slices.DeleteFunc(saved.Trials, func(t *trial) bool { return t == nil })
		f.Problems = saved.Problems
		f.older = saved.Problems
	}
	f.saved, _ = json.Marshal(f.lastGood) // its times were read from JSON
	for _, t := range f.Trials {
		t.resume(&observation{now: f.loaded, watched: f.loaded})
	}
	return f
}

// move follows a clock that has been set.
func (f *lastGoodFile) move(step time.Duration) {
	f.loaded = f.loaded.Add(step)
	for _, t := range f.Trials {
		t.Shift(step)
		for _, moment := range []*time.Time{&t.absence.From, &t.absence.To} {
			if !moment.IsZero() {
				*moment = moment.Add(step)
			}
		}
	}
}

// save writes the file if its content has changed.
func (f *lastGoodFile) save() {
	content, err := json.Marshal(f.lastGood)
	if err == nil && !bytes.Equal(content, f.saved) {
		err = savedfile.Replace(f.path, content)
	}
	if err == nil {
		f.saved = content
	} else if !f.saveFailed {
		level.Warn(f.logger).Log("msg", "the next run may not know the last good state of this node", "err", err)
	}
	f.saveFailed = err != nil
}

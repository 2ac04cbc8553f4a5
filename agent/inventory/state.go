package inventory

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
	"github.com/grapevine-mesh/grapevine/internal/view/change"
)

const (
	stateVersion = 1

	maxItems = 500 // above this, those that are no longer found are forgotten
	// maxAllSettings limits the memory and the file of the state. A control plane node has about 1,000.
	maxAllSettings = 8000

	// timeResolution allows for file systems whose times are coarser than the clock.
	timeResolution = time.Second
)

// state is what the node remembers, also across restarts.
type state struct {
	Version int             `json:"version"`
	Scanned time.Time       `json:"scanned"`         // zero: never
	Items   items           `json:"items"`           // the last known state of each
	Changes []change.Record `json:"changes"`         // the oldest first
	Count   int             `json:"count,omitempty"` // of all that have ever been in Changes
	Repeats *struct{}       `json:"repeats"`         // version 0.3.0 reads no state without it
	// Skipped has the paths that the last scan has left out, and when each was last scanned.
	Skipped map[string]time.Time `json:"skipped,omitempty"`

	edits []itemEdit // what the last update has found
}

// itemEdit is a change of the digest of an item. Unlike Changes, these are never merged or left out.
type itemEdit struct {
	change.Change
	before item // zero for a new file
}

func newState() *state {
	return &state{Version: stateVersion, Items: items{}, Repeats: &struct{}{}}
}

// update takes in what a scan has found, and reports whether the state has to be saved. What is missing is
// not known, unless it is a file that no longer exists.
func (s *state) update(found items, files nodefiles.Files, now time.Time) (isModified bool) {
	s.edits = nil
	firstNew := len(s.Changes)
	for _, subject := range slices.Sorted(maps.Keys(found)) {
		isModified = s.take(subject, found[subject], now) || isModified
	}
	for subject, before := range s.Items {
		key := change.ParseKey(subject)
		if _, isFound := found[subject]; isFound {
			continue
		}
		if len(s.Items) > maxItems || found.isGoneFromVolume(key) {
			delete(s.Items, subject)
		}
		if !path.IsAbs(key.Name) {
			continue
		}
		if at, isRemoved := removalTime(files, key.Name); isRemoved {
			s.add(change.Record{Change: change.Change{Key: key, Time: at, What: change.Removed}}, before, now)
			delete(s.Items, subject)
			isModified = true
		}
	}
	s.Items.limitSettings()
	hasNew := len(s.Changes) > firstNew
	s.limitChanges(firstNew)
	slices.SortStableFunc(s.Changes, func(a, b change.Record) int { return a.Time.Compare(b.Time) })
	if !hasNew { // what was changed while the agent did not run is shared at least once
		s.Changes = slices.DeleteFunc(s.Changes, func(r change.Record) bool { return now.Sub(r.Time) > sharedFor })
	}
	s.Scanned = now
	return isModified
}

// take replaces an item, and reports whether the state has to be saved.
func (s *state) take(subject string, after item, now time.Time) (isModified bool) {
	before, isKnown := s.Items[subject]
	after.Raw = cmp.Or(after.Raw, after.Digest)
	isOfEarlierVersion := isKnown && before.Digest == ""
	if isOfEarlierVersion && before.Raw == after.Raw {
		before.Digest = after.Digest
	}
	c := change.Change{Key: change.ParseKey(subject), Time: after.Changed, Before: before.Value}
	switch {
	case before.Digest == after.Digest:
		if c.What = describeRenewal(before.Issue, after.Issue, now); c.What != "" {
			s.record(change.Record{Change: s.dated(c, now)})
		}
		after.Changed = before.Changed
	case isOfEarlierVersion && c.Kind == change.Credential: // its content is not known
		c.What = "written again"
		s.record(change.Record{Change: s.dated(c, now)})
	case isKnown:
		c.What = describe(before, after)
		before.Digest = cmp.Or(before.Digest, before.Raw)
		s.add(change.Record{Change: c, Upgrade: describeUpgrade(c.Key, before, after)}, before, now)
	case path.IsAbs(c.Name) && s.isSinceScan(c.Name, after.Changed): // an older file has only become readable
		c.What = change.NewFile
		s.add(change.Record{Change: c}, before, now)
	}
	s.Items[subject] = after
	return isOfEarlierVersion || before.Digest != after.Digest || before.Raw != after.Raw
}

// move follows a clock that has been set.
func (s *state) move(step time.Duration) {
	if !s.Scanned.IsZero() {
		s.Scanned = s.Scanned.Add(step)
	}
	for i := range s.Changes {
		s.Changes[i].Move(step)
	}
	for path, since := range s.Skipped {
		s.Skipped[path] = since.Add(step)
	}
	for subject, it := range s.Items {
		if !it.Changed.IsZero() {
			it.Changed = it.Changed.Add(step)
			s.Items[subject] = it
		}
	}
}

func (s *state) isSinceScan(name string, t time.Time) bool {
	scanned := s.lastScanOf(name)
	return !scanned.IsZero() && t.After(scanned.Add(-timeResolution))
}

// dated gives a change the time of the scan, unless its own one can be true.
func (s *state) dated(c change.Change, now time.Time) change.Change {
	latest := now.Add(timeResolution + maxWaits*settleTime) // now is when the scan began
	if !s.isSinceScan(c.Name, c.Time) || c.Time.After(latest) {
		c.Time = now
		c.Noticed = true
	}
	return c
}

func (s *state) add(r change.Record, before item, now time.Time) {
	r.Change = s.dated(r.Change, now)
	s.edits = append(s.edits, itemEdit{r.Change, before})
	s.record(r)
}

// limitSettings drops the settings of the largest items, until at most maxAllSettings are left.
func (found items) limitSettings() {
	for {
		total := 0
		largest := ""
		for subject, it := range found {
			total += len(it.Settings)
			if len(it.Settings) > len(found[largest].Settings) {
				largest = subject
			}
		}
		if total <= maxAllSettings {
			return
		}
		it := found[largest]
		it.dropSettings()
		found[largest] = it
	}
}

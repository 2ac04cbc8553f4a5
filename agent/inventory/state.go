package inventory

import (
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
	"github.com/grapevine-mesh/grapevine/internal/view/change"
)

const (
	stateVersion = 1

	// A node shares its changes for a day, so that the history of a node that was away gets them, too.
	sharedFor  = 24 * time.Hour
	maxChanges = 32
	maxFacts   = 150 // without the changes
	maxItems   = 500 // above this, those that are no longer found are forgotten

	// The same change is news only maxRepeats times, until it has not been made for quietTime.
	maxRepeats = 4
	quietTime  = 6 * time.Hour

	// timeResolution allows for file systems whose times are coarser than the clock.
	timeResolution = time.Second
)

// state is what the node remembers, also across restarts.
type state struct {
	Version int               `json:"version"`
	Scanned time.Time         `json:"scanned"` // zero: never
	Items   items             `json:"items"`   // the last known state of each
	Changes []change.Change   `json:"changes"` // the oldest first
	Repeats map[string]repeat `json:"repeats"` // by the digest of a change
	// Skipped has the paths that the last scan has left out, and when each was last scanned.
	Skipped map[string]time.Time `json:"skipped,omitempty"`

	edits []itemEdit // what the last update has found
}

// itemEdit is a change of the digest of an item. Unlike Changes, these are never merged or left out.
type itemEdit struct {
	change.Change
	before item // zero for a new file
}

type repeat struct {
	Count int       `json:"count"`
	Last  time.Time `json:"last"`
}

func newState() *state {
	return &state{Version: stateVersion, Items: items{}, Repeats: map[string]repeat{}}
}

// update takes in what a scan has found, and reports whether the state has to be saved. What is missing is
// not known, unless it is a file that no longer exists.
func (s *state) update(found items, files nodefiles.Files, now time.Time) (isModified bool) {
	s.edits = nil
	maps.DeleteFunc(s.Repeats, func(_ string, r repeat) bool { return now.Sub(r.Last) > quietTime })
	for subject, after := range found {
		key := change.ParseKey(subject)
		before, isKnown := s.Items[subject]
		s.Items[subject] = after
		switch {
		case before.Digest == after.Digest:
			continue
		case isKnown:
			s.add(change.Change{Key: key, Time: after.Changed, What: describe(before, after), Before: before.Value}, before, now)
		case path.IsAbs(key.Name) && s.isSinceScan(key.Name, after.Changed): // an older file has only become readable
			s.add(change.Change{Key: key, Time: after.Changed, What: "new file"}, before, now)
		}
		isModified = true
	}
	for subject := range s.Items {
		key := change.ParseKey(subject)
		if _, isFound := found[subject]; isFound {
			continue
		}
		if len(s.Items) > maxItems {
			delete(s.Items, subject)
		}
		if !path.IsAbs(key.Name) {
			continue
		}
		if at, isRemoved := removalTime(files, key.Name); isRemoved {
			s.add(change.Change{Key: key, Time: at, What: "removed"}, s.Items[subject], now)
			delete(s.Items, subject)
			isModified = true
		}
	}
	slices.SortStableFunc(s.Changes, func(a, b change.Change) int { return a.Time.Compare(b.Time) })
	s.Changes = s.Changes[max(0, len(s.Changes)-maxChanges):]
	if !isModified { // what was changed while the agent did not run is shared at least once
		s.Changes = slices.DeleteFunc(s.Changes, func(c change.Change) bool { return now.Sub(c.Time) > sharedFor })
	}
	s.Scanned = now
	return isModified
}

func (s *state) isSinceScan(name string, t time.Time) bool {
	scanned := s.lastScanOf(name)
	return !scanned.IsZero() && t.After(scanned.Add(-timeResolution))
}

func (s *state) add(c change.Change, before item, now time.Time) {
	if !s.isSinceScan(c.Name, c.Time) || c.Time.After(now.Add(timeResolution)) {
		c.Time = now
		c.Noticed = true
	}
	s.edits = append(s.edits, itemEdit{c, before})
	id := digest(c.String())
	s.Repeats[id] = repeat{Count: s.Repeats[id].Count + 1, Last: now}
	if s.Repeats[id].Count > maxRepeats && c.Kind != change.Boot {
		return
	}
	s.Changes = append(s.Changes, c)
}

// setup returns the facts by which nodes are compared.
func (s *state) setup(found items) (facts health.Facts) {
	values := map[string]string{}
	for _, subject := range slices.Sorted(maps.Keys(s.Items)) { // drop-in files override earlier ones
		it := s.Items[subject]
		key := change.ParseKey(subject)
		if _, isFound := found[subject]; !isFound && key.Kind == change.Image {
			continue // its pod has left the node
		}
		values[subject] = it.Value
		if it.Checksum != "" {
			values[subject] = "checksum " + it.Checksum
		}
		if program := programOf(key); program != "" {
			for name, setting := range it.Settings {
				values[change.Subject(change.Setting, program+" "+name)] = setting.Value
			}
		}
	}
	for subject, value := range values {
		if value != "" {
			facts = append(facts, health.Fact{Name: health.Setup, Subject: strings.ToValidUTF8(subject, "?"), Value: value})
		}
	}
	facts = facts.Sorted()
	return facts[max(0, len(facts)-maxFacts):] // versions sort last, and images first
}

// programOf returns the program that a file configures; empty if its settings are not compared.
func programOf(file change.Key) string {
	switch file.Kind {
	case change.KubeletFile:
		return "kubelet"
	case change.RuntimeFile:
		return "runtime"
	case change.Manifest, change.ProgramFile:
		return strings.TrimSuffix(path.Base(file.Name), ".yaml")
	}
	return ""
}

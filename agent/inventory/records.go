package inventory

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/change"
)

const (
	// A node shares its changes for a day, so that the history of a node that was away gets them, too.
	sharedFor = 24 * time.Hour
	// maxSharedBytes leaves room for about 70 changes.
	maxSharedBytes = 16 << 10

	// A change that has been made maxRepeats times within quietTime is only counted.
	maxRepeats = 2
	quietTime  = 6 * time.Hour
)

// record adds a change to those that are shared.
func (s *state) record(r change.Record) {
	var last *change.Record
	same := 0
	for i := range s.Changes {
		if old := &s.Changes[i]; old.Key == r.Key && r.Time.Sub(old.Time) < quietTime {
			last = old
			if old.What == r.What {
				same++
			}
		}
	}
	if same >= maxRepeats && r.Kind != change.Boot {
		r.Repeats = 1
		r.First = r.Time
		if last.Repeats > 0 {
			r.Repeats += last.Repeats
			r.First = last.First
			r.Moved = last.Moved
			*last = r
			return
		}
	}
	s.Changes = append(s.Changes, r)
}

// limitChanges is called after a scan. The changes from the index firstNew on have not been shared yet. The others
// give way to them, because they are in the histories by now. If that is not enough, the most numerous kinds are counted.
func (s *state) limitChanges(firstNew int) {
	if firstNew == len(s.Changes) {
		return
	}
	shared := slices.Clone(s.Changes[:firstNew])
	fresh := summarized(slices.Clone(s.Changes[firstNew:]))
	s.Count += len(fresh)
	for size := sizeOf(shared) + sizeOf(fresh); size > maxSharedBytes && len(shared) > 0; {
		i := leastNeeded(shared, fresh)
		size -= sizeOf(shared[i : i+1])
		shared = slices.Delete(shared, i, i+1)
	}
	s.Changes = slices.Concat(shared, fresh)
}

// leastNeeded returns the first shared change whose thing has changed again, or else the oldest.
func leastNeeded(shared, fresh []change.Record) int {
	for i := range shared {
		isOfSameThing := func(r change.Record) bool { return r.Key == shared[i].Key }
		if slices.ContainsFunc(shared[i+1:], isOfSameThing) || slices.ContainsFunc(fresh, isOfSameThing) {
			return i
		}
	}
	return 0
}

// summarized returns changes that fit into maxSharedBytes, with one for each kind that says how many are left out.
func summarized(all []change.Record) (kept []change.Record) {
	byKind := map[change.Kind][]change.Record{}
	for _, r := range all {
		byKind[r.Kind] = append(byKind[r.Kind], r)
	}
	for most := maxFiles; ; most /= 2 {
		kept = nil
		for kind, records := range byKind {
			if len(records) <= most+1 {
				kept = append(kept, records...)
				continue
			}
			name := text.Plural(len(records)-most, "more change") + " of the kind " + string(kind)
			summary := change.Change{Key: change.Key{Kind: change.Unlisted, Name: name}, Time: records[most].Time, What: "too many to list"}
			kept = append(append(kept, records[:most]...), change.Record{Change: summary})
		}
		if most == 0 || sizeOf(kept) <= maxSharedBytes {
			return kept
		}
	}
}

func sizeOf(records []change.Record) (bytes int) {
	for i := range records {
		fact := records[i].Fact()
		bytes += len(fact.Subject) + len(fact.Value)
	}
	return bytes
}

func (s *state) countFact() health.Facts {
	if s.Count == 0 {
		return nil
	}
	return health.Facts{{Name: health.ChangeCount, Value: strconv.Itoa(s.Count)}}
}

// describeUpgrade returns the old and the new version of a program or an image; empty for other changes.
func describeUpgrade(key change.Key, before, after item) string {
	switch {
	case key.Kind == change.Version:
		return describe(before, after)
	case key.Kind == change.Image:
		return describeTags(before.Value, after.Value)
	case key.Kind == change.Manifest && len(describeSettings(before.Settings, after.Settings)) == 1:
		return describeTags(before.Settings["image"].Value, after.Settings["image"].Value)
	case after.IsProgram && describe(before, after) == after.Summary:
		return after.Summary
	}
	return ""
}

// describeTags is empty unless two images differ only in their tags.
func describeTags(before, after string) string {
	tag := strings.LastIndex(before, ":") + 1
	hasTag := tag > 0 && !strings.Contains(before[tag:], "/")
	if !hasTag || before == after || !strings.HasPrefix(after, before[:tag]) {
		return ""
	}
	return before[tag:] + " to " + after[tag:]
}

package inventory

import (
	"maps"
	"slices"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/change"
)

// sharedAfterLeaving is how long a node still tells with which files a pod has worked there.
const sharedAfterLeaving = time.Hour

// movedPods follows the ConfigMaps of pods that may run on any node, such as those of CoreDNS. The last good state of a
// pod that is new on this node is that of the pods on other nodes.
type movedPods struct {
	// elsewhere returns the checksums that other nodes share for a subject; may be nil.
	elsewhere func(subject string) []string
	files     map[string]*mountedFile // by subject; nil before the first scan
}

type mountedFile struct {
	lastSeen time.Time
	good     string // the checksum with which its pod has last worked; may be empty
}

func mayMove(key change.Key) bool { return key.Kind == change.ConfigMap && key.AffectsCluster() }

// replaceOutdated puts what all nodes know in place of what this node knows of files that have just arrived.
func (m *movedPods) replaceOutdated(s *state, found items, now time.Time) {
	isFirstScan := m.files == nil
	if isFirstScan {
		m.files = map[string]*mountedFile{}
	}
	maps.DeleteFunc(m.files, func(_ string, f *mountedFile) bool { return now.Sub(f.lastSeen) > sharedAfterLeaving })
	for subject, it := range found {
		if !mayMove(change.ParseKey(subject)) {
			continue
		}
		if m.files[subject] == nil {
			m.files[subject] = &mountedFile{}
		}
		file := m.files[subject]
		hasArrived := !isFirstScan && file.lastSeen.Before(s.Scanned)
		file.lastSeen = now
		if !hasArrived || it.Shared == "" || m.elsewhere == nil {
			continue
		}
		good := m.elsewhere(subject)
		if file.good != "" {
			good = append(good, file.good)
		}
		switch {
		case slices.Contains(good, it.Shared):
			s.Items[subject] = it
		case len(good) > 0 && !slices.Contains(good, s.Items[subject].Shared):
			s.Items[subject] = item{Digest: "on another node", Large: true} // its settings are not known
		}
	}
}

// noteGood notes the files that have been in use for a while, without a problem that has begun since.
func (m *movedPods) noteGood(known items, now time.Time, onsets func() []time.Time) {
	for subject, file := range m.files {
		it := known[subject]
		isTried := file.lastSeen.Equal(now) && now.Sub(it.Changed) > change.TrialTime+reloadDelay
		if isTried && file.good != it.Shared && !slices.ContainsFunc(onsets(), it.Changed.Add(-restartTime).Before) {
			file.good = it.Shared
		}
	}
}

// hasLeft reports whether the thing of a trial is no longer in use on this node, which then would not see its repair.
func (m *movedPods) hasLeft(t *trial, now time.Time) bool {
	file := m.files[change.Subject(t.Kind, t.Name)]
	isMounted := file != nil && file.lastSeen.Equal(now)
	return mayMove(t.Key) && !isMounted
}

// facts returns the checksums with which pods have worked.
func (m *movedPods) facts() (facts health.Facts) {
	for _, subject := range slices.Sorted(maps.Keys(m.files)) {
		if good := m.files[subject].good; good != "" {
			facts = append(facts, health.Fact{Name: health.Content, Subject: subject, Value: good})
		}
	}
	return facts
}

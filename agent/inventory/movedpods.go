package inventory

import (
	"maps"
	"slices"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/change"
)

// sharedAfterLeaving is how long a node still tells which files a pod had there.
const sharedAfterLeaving = time.Hour

// movedPods follows the ConfigMaps of pods that may run on any node, such as those of CoreDNS. The last good state of a
// pod that is new on this node is that of the pods on other nodes.
type movedPods struct {
	// elsewhere returns the checksums that other nodes share for a subject; may be nil.
	elsewhere func(subject string) []string
	lastSeen  map[string]time.Time // by subject
}

func mayMove(key change.Key) bool { return key.Kind == change.ConfigMap && key.AffectsCluster() }

// replaceOutdated puts what other nodes know in place of what this node knows of files that have just arrived.
func (m *movedPods) replaceOutdated(s *state, found items, now time.Time) {
	if m.lastSeen == nil {
		m.lastSeen = map[string]time.Time{}
	}
	maps.DeleteFunc(m.lastSeen, func(_ string, seen time.Time) bool { return now.Sub(seen) > sharedAfterLeaving })
	for subject, it := range found {
		if !mayMove(change.ParseKey(subject)) {
			continue
		}
		hasArrived := it.Shared != "" && m.lastSeen[subject].Before(s.Scanned) && s.isSinceScan(subject, it.Changed)
		m.lastSeen[subject] = now
		if !hasArrived || m.elsewhere == nil {
			continue
		}
		others := m.elsewhere(subject)
		known := s.Items[subject]
		switch {
		case slices.Contains(others, it.Shared):
			s.Items[subject] = it
		case len(others) > 0 && !slices.Contains(others, known.Shared):
			s.Items[subject] = item{Digest: "on another node", Large: true} // its settings are not known
		}
	}
}

// hasLeft reports whether the thing of a trial is no longer in use on this node, which then would not see its repair.
func (m *movedPods) hasLeft(t *trial, now time.Time) bool {
	return mayMove(t.Key) && !m.lastSeen[change.Subject(t.Kind, t.Name)].Equal(now)
}

// facts returns the checksums of the files that pods have had for long enough to try them.
func (m *movedPods) facts(known items, now time.Time) (facts health.Facts) {
	for _, subject := range slices.Sorted(maps.Keys(m.lastSeen)) {
		if it := known[subject]; it.Shared != "" && now.Sub(it.Changed) > change.TrialTime+reloadDelay {
			facts = append(facts, health.Fact{Name: health.Content, Subject: subject, Value: it.Shared})
		}
	}
	return facts
}

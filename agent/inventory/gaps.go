package inventory

import (
	"maps"
	"slices"
	"time"

	"github.com/go-kit/log/level"

	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/base/wake"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
	"github.com/grapevine-mesh/grapevine/internal/view/change"
)

const (
	// pathPatience is how long a path may take to respond. A busy disk is no gap.
	pathPatience = 2 * time.Second
	// maxScanTime is when a scan counts as one that does not finish.
	maxScanTime = 20 * time.Second
	// maxGaps is how many gaps a node shares.
	maxGaps = 16
)

// Why changes are not noticed.
const (
	noResponse     = "no response"
	tooLarge       = "the file is too large"
	tooMany        = "too many files"
	tooManyVolumes = "too many volumes"
	unfinished     = "the scan does not finish"
)

// skips has the reason for each path that a scan has left out.
type skips map[string]string

// lastScanOf returns when a file was last looked for; zero: never.
func (s *state) lastScanOf(file string) time.Time {
	last := s.Scanned
	for path, since := range s.Skipped {
		if nodefiles.IsInside(file, path) && since.Before(last) {
			last = since
		}
	}
	return last
}

// noteSkipped is called after update, with the time of the scan before. It reports whether the state has to be saved.
func (s *state) noteSkipped(skipped skips, scanned time.Time) (isModified bool) {
	before := s.Skipped
	s.Skipped = map[string]time.Time{}
	for path := range skipped {
		since, isKnown := before[path]
		if !isKnown {
			since = scanned
		}
		s.Skipped[path] = since
	}
	return !maps.EqualFunc(before, s.Skipped, time.Time.Equal)
}

// shareGaps logs those that are new.
func (t *Tracker) shareGaps(skipped skips) (facts health.Facts) {
	for i, path := range slices.Sorted(maps.Keys(skipped)) {
		if i < maxGaps {
			facts = append(facts, change.Gap{Path: path, Since: t.state.Skipped[path], Why: skipped[path]}.Facts()...)
		}
		if t.skipped[path] != skipped[path] && skipped[path] != tooMany { // logTooMany says more
			level.Warn(t.cfg.Logger).Log("msg", "the scan skips a path: changes there are not noticed", "path", path, "reason", skipped[path])
		}
	}
	t.skipped = skipped
	return facts
}

func (t *Tracker) logTooMany(files []string) {
	for _, file := range files {
		if !slices.Contains(t.firstSkipped, file) {
			level.Warn(t.cfg.Logger).Log("msg", "too many files of one kind: changes to the further ones are not noticed; remove unused files",
				"limit", maxFiles, "first_skipped", file)
		}
	}
	t.firstSkipped = files
}

// watchScan says so if the scan that begins now does not finish, as when the agent's own storage hangs. The
// result is called at the end of the scan.
func (t *Tracker) watchScan() (end func()) {
	gap := change.Gap{Since: time.Now(), Why: unfinished}
	ended := false // guarded by t.mu
	timer := time.AfterFunc(maxScanTime, func() {
		t.mu.Lock()
		isLate := !ended
		if isLate {
			t.setUnfinishedLocked(gap.Facts())
		}
		t.mu.Unlock()
		if isLate {
			level.Warn(t.cfg.Logger).Log("msg", "the scan does not finish: changes of this node are not noticed; a disk may hang")
		}
	})
	return func() {
		timer.Stop()
		t.mu.Lock()
		defer t.mu.Unlock()
		ended = true
		t.setUnfinishedLocked(nil)
	}
}

func (t *Tracker) setUnfinishedLocked(facts health.Facts) {
	if !slices.Equal(facts, t.unfinished) {
		t.unfinished = facts
		wake.Up(t.changed)
	}
}

// otherHangs returns, for what the status does not cover, the paths that only checks have found to hang.
func otherHangs(files nodefiles.Files, missed []*nodefiles.HangError) (facts health.Facts) {
	for _, hang := range files.Hanging() {
		isGap := slices.ContainsFunc(missed, func(other *nodefiles.HangError) bool { return other.Path == hang.Path })
		if !isGap && time.Since(hang.Since) > pathPatience && len(facts) < maxGaps {
			facts = append(facts, health.Fact{Name: health.Untested, Subject: "contents of " + text.Clip(hang.Path, 200), Value: noResponse})
		}
	}
	return facts
}

package inventory

import (
	"slices"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/view/change"
)

const (
	// timeError is by how much the times of a change and of a problem may be off.
	timeError = 2 * time.Second
	// reportDelay is how long a check may take to report a new version, image or taint.
	reportDelay = 40 * time.Second
	// reloadDelay is how long the kubelet may take to apply a manifest, or a pod to read its ConfigMap again.
	reloadDelay = 30 * time.Second
	// restartTime is how long a restart may take, during which the program already fails its checks.
	restartTime = 30 * time.Second
)

// trial follows a change until its part of the node has worked with it.
type trial struct {
	change.Trial
	Good item `json:"good"` // zero if the thing did not exist

	Failed      bool `json:"failed,omitempty"`       // a problem that has begun during the trial still lasts
	EditedAgain bool `json:"edited_again,omitempty"` // during that problem

	// absence is the trial of a program that is not running: it exits at once, or this node does not have it.
	absence change.Period
}

func newTrial(edit itemEdit, effect change.Effect, o *observation) *trial {
	t := &trial{Good: edit.before}
	t.Trial = change.Trial{Change: edit.Change, Thing: effect.Thing, Earliest: earliest(edit.Change, o), ReadAtStart: len(effect.Readers) > 0}
	if t.Earliest.Before(o.watched) {
		t.Older = o.older
	}
	if effect.AtOnce {
		t.AtOnce = o.trialFrom(t.Earliest, t.Time)
		if t.Kind == change.Manifest || t.Kind == change.ConfigMap {
			t.AtOnce.To = t.AtOnce.To.Add(reloadDelay)
		}
		t.awaitPod(t.Earliest)
	}
	return t
}

func (t *trial) isSameThing(other *trial) bool { return t.Key == other.Key && t.Thing == other.Thing }

// follow takes over the last good state from the trial of an earlier edit, unless that edit has worked.
func (t *trial) follow(earlier *trial, now item, at time.Time) {
	if !earlier.isOver(at, 0) {
		t.Good = earlier.Good
	}
	earlier.EditedAgain = true
	earlier.compare(now)
}

// compare describes the difference between the last good state and the present one.
func (t *trial) compare(now item) {
	t.Before = t.Good.Value
	switch {
	case now.Digest == "":
		t.What = change.Removed
	case t.Good.Digest == "":
		t.What = change.NewFile
	default:
		t.What = describe(t.Good, now)
	}
}

// earliest returns when a change was made at the earliest.
func earliest(c change.Change, o *observation) time.Time {
	switch {
	case !c.Noticed:
		return c.Time.Add(-timeError)
	case slices.Contains([]change.Kind{change.Version, change.Image, change.Command, change.Taints}, c.Kind):
		return o.now.Add(-reportDelay)
	}
	return o.lastScan
}

// trialFrom returns the period in which a change is tried that takes effect at a moment. Nothing is seen to work while
// the agent does not run.
func (o *observation) trialFrom(from, effective time.Time) change.Period {
	return change.Period{From: from, To: latest(effective, o.watched).Add(change.TrialTime)}
}

func latest(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

func (t *trial) awaitPod(from time.Time) {
	if t.Thing.StartsPods() && t.Kind != change.Credential && t.AtPodStart.From.IsZero() {
		t.AtPodStart.From = from
	}
}

func (t *trial) readers() []string {
	for _, effect := range t.Effects() {
		if effect.Thing == t.Thing {
			return effect.Readers
		}
	}
	return nil
}

func (t *trial) observe(o *observation) {
	if t.awaitsRestart() {
		t.observeReader(o)
	}
	if t.awaitsPod() {
		t.observePods(o)
	}
	mayBeFoundAgain := t.Failed && o.now.Sub(o.watched) < change.TrialTime // the agent has only just started
	t.Failed = mayBeFoundAgain || slices.ContainsFunc(o.onsets, t.covers)
}

func (t *trial) awaitsRestart() bool { return t.ReadAtStart && t.Restart.IsZero() }

func (t *trial) mayBeRestarting(now time.Time) bool {
	return t.awaitsRestart() && now.Before(t.absence.To)
}

func (t *trial) awaitsPod() bool { return !t.AtPodStart.From.IsZero() && t.AtPodStart.To.IsZero() }

func (t *trial) observeReader(o *observation) {
	readers := t.readers()
	i := slices.IndexFunc(readers, func(name string) bool { return len(o.starts[name]) > 0 })
	if i < 0 {
		if t.absence.From.IsZero() {
			t.absence = o.trialFrom(latest(t.Earliest, o.lastScan.Add(-restartTime)), o.now)
		}
		return
	}
	started := o.starts[readers[i]][0]
	if t.isAfterEdit(started) {
		t.Restart = started
		t.AtRestart = o.trialFrom(latest(t.Earliest, started.Add(-restartTime)), started)
		t.awaitPod(t.AtRestart.From)
	}
}

func (t *trial) isAfterEdit(moment time.Time) bool {
	if t.Noticed {
		return moment.After(t.Earliest)
	}
	return moment.After(t.Time)
}

func (t *trial) observePods(o *observation) {
	for _, name := range sandboxes {
		for _, started := range o.starts[name] {
			if started.After(t.Time) && started.After(t.Restart) {
				t.AtPodStart = o.trialFrom(t.AtPodStart.From, started)
				return
			}
		}
	}
}

func (t *trial) periods() []change.Period {
	return []change.Period{t.AtOnce, t.AtRestart, t.AtPodStart, t.absence}
}

// covers reports whether a problem has begun during the trial. The wait for a pod does not count while it lasts,
// because that may take days.
func (t *trial) covers(onset time.Time) bool {
	return slices.ContainsFunc(t.periods(), func(p change.Period) bool { return !p.To.IsZero() && p.Contains(onset, change.LateGrace) })
}

// isOver reports whether the change has been tried in all ways, at least grace ago, and nothing has failed.
func (t *trial) isOver(now time.Time, grace time.Duration) bool {
	runsWithOldState := t.awaitsRestart() && t.absence.From.IsZero()
	if t.Failed || runsWithOldState || t.awaitsPod() {
		return false
	}
	return !slices.ContainsFunc(t.periods(), func(p change.Period) bool { return now.Before(p.To.Add(grace)) })
}

// resume prepares a trial that an earlier run of the agent has saved. If it had failed, the problem may seem new.
func (t *trial) resume(o *observation) {
	if t.Failed && !t.AtOnce.To.IsZero() {
		t.AtOnce = o.trialFrom(t.AtOnce.From, o.now)
	}
	if t.Failed && !t.AtRestart.To.IsZero() {
		t.AtRestart = o.trialFrom(t.AtRestart.From, o.now)
	}
}

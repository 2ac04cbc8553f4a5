package schedule

import (
	"context"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/base/beat"
)

// glances is what a loop remembers of the calls of a check.Glance.
type glances struct {
	lookedBad    bool      // the answer that has last started a run
	changed      time.Time // when that was; zero: never
	isConfirming bool      // that run has found a change, which is not confirmed yet
}

// nextGlance returns a channel that receives when it is time for a glance. It never does if the check
// has none, or if its next run is due before.
func (l *loop) nextGlance(due time.Time) <-chan time.Time {
	hasGlance := l.runCheck != nil && l.env.Glance != nil
	if !hasGlance || time.Until(due) <= check.GlanceInterval {
		return nil
	}
	return beat.After(check.GlanceInterval)
}

// glance reports whether the check is to run at once. It returns true at most three times in an interval,
// so that a flapping answer does not keep the check busy.
func (l *loop) glance(ctx context.Context) bool {
	if time.Since(l.glances.changed) < l.job.Configured.Schedule().Interval/3 {
		return false
	}
	var looksBad bool
	ask := func(ctx context.Context, _ *check.Report) (err error) {
		looksBad, err = l.env.Glance(ctx)
		return err
	}
	o, done := l.job.execute(ctx, ask, l.schedule.cfg.Env.Logger)
	l.waitUntilDone(ctx, done, o.err)
	if o.err != nil || looksBad == l.glances.lookedBad {
		return false
	}
	l.glances = glances{lookedBad: looksBad, changed: time.Now(), isConfirming: true}
	return true
}

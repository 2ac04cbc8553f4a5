package schedule

import (
	"context"
	"errors"
	"time"

	"github.com/go-kit/log/level"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/base/wake"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
)

const (
	// maxFirstDelay limits how long the first run of a check waits.
	maxFirstDelay = time.Second
	// absentRetryInterval is how often a check is started whose subject is not on this node. A
	// container runtime or a kubelet may be installed after the agent.
	absentRetryInterval = 30 * time.Second
	// minRunInterval limits how often a check runs that is cheap, or asks for it with Env.RunNow.
	minRunInterval = time.Second
)

var (
	errEarlierRun = errors.New("a run of a check with its earlier settings has not finished")
	errStartHangs = errors.New("the start of a check has not finished: a disk may hang")
)

// loop starts one check and runs it again and again. It is used by one goroutine.
type loop struct {
	schedule *Schedule
	record   *record
	job      Job
	env      check.Env            // of the last start
	runCheck check.Run            // nil: the check has not been started
	began    time.Time            // when the last run or start began
	missed   *nodefiles.HangError // what the last start has done without; may be nil
	glances  glances
	logs     *logLines
	runNow   chan struct{} // has an element after the check has called Env.RunNow
}

// newLoopLocked returns a loop with a copy of the job: that of the record changes when settings do.
func (s *Schedule) newLoopLocked(rec *record) *loop {
	return &loop{schedule: s, record: rec, job: rec.Job, env: s.cfg.Env, logs: newLogLines(&s.outages), runNow: make(chan struct{}, 1)}
}

// run returns when ctx has ended and the check has returned.
func (l *loop) run(ctx context.Context) {
	if !l.waitFor(ctx, l.record.idle, errEarlierRun) {
		return
	}
	defer func() { l.record.idle <- struct{}{} }()
	defer func() { l.env.Close() }()

	interval := l.job.Configured.Schedule().Interval
	due := time.Now().Add(l.schedule.randomPart(min(interval, maxFirstDelay)))
	for isFirst := true; ; isFirst = false {
		due = l.waitUntilDue(ctx, due)
		if ctx.Err() != nil { // the run may be due at the same moment
			return
		}
		l.began = time.Now()
		respondsAgain := l.missed != nil && l.missed.IsOver()
		if l.runCheck == nil || respondsAgain {
			if err := l.startCheck(ctx); err != nil {
				due = l.dueAfter(l.handleStartError(ctx, err))
				continue
			}
		}
		unconfirmed, repeatSoon := l.runOnce(ctx, l.began.Sub(due))
		l.glances.isConfirming = l.glances.isConfirming && unconfirmed
		due = l.nextDue(unconfirmed || repeatSoon, isFirst)
	}
}

// startCheck starts the check, and returns when that has finished.
func (l *loop) startCheck(ctx context.Context) (err error) {
	l.env.Close()
	l.env = l.schedule.cfg.Env
	l.env.RunNow = func() { wake.Up(l.runNow) }
	started := make(chan struct{})
	go func() {
		defer close(started)
		l.runCheck, l.missed, err = l.job.start(&l.env)
	}()
	l.waitUntilDone(ctx, started, errStartHangs)
	return err
}

// handleStartError stores why the check has not started, and returns when to try again.
func (l *loop) handleStartError(ctx context.Context, err error) time.Duration {
	mayBeAbsent := !l.job.Required || errors.Is(err, check.ErrTurnedOff)
	if errors.Is(err, check.ErrAbsent) && mayBeAbsent {
		l.schedule.disableAbsent(ctx, l.record, err)
		return absentRetryInterval
	}
	l.schedule.storeOutcome(ctx, l.record, outcome{err: err})
	interval := l.job.Configured.Schedule().Interval
	return l.schedule.retryDelay(l.record, interval)
}

// runOnce runs the check and stores the outcome. It returns when the check has, even if that is
// long after its timeout. It reports whether a change waits for confirmation, and whether the check
// has asked for an early run.
func (l *loop) runOnce(ctx context.Context, startDelay time.Duration) (unconfirmed, repeatSoon bool) {
	logger := l.schedule.cfg.Env.Logger
	o, done := l.job.execute(ctx, l.runCheck, logger)
	if why, isOff := errors.AsType[check.Absent](o.err); isOff && !l.job.Required {
		l.schedule.disableAbsent(ctx, l.record, why)
		return false, false
	}
	o.startDelay = startDelay
	l.job.addServiceStates(ctx, o.Verdicts, &l.schedule.cfg.Env)
	l.job.addNetworkPod(o.Verdicts, &l.schedule.cfg.Env)
	l.logs.addTo(ctx, o.Verdicts, &l.job, &l.schedule.cfg.Env)
	unconfirmed = l.schedule.storeOutcome(ctx, l.record, o)
	if o.overdue {
		l.waitUntilDone(ctx, done, o.err)
		_ = level.Warn(logger).Log("msg", "late run of a check has finished", "check", l.job.fullName(), "took", time.Since(l.began))
	}
	return unconfirmed, o.RepeatSoon
}

// nextDue returns when the check runs next.
func (l *loop) nextDue(isEarly, isFirst bool) time.Time {
	interval := l.job.Configured.Schedule().Interval
	delay := interval
	switch {
	case l.glances.isConfirming:
		delay = min(interval/3, check.GlanceInterval)
	case isEarly:
		delay = max(interval/3, time.Second)
	case isFirst: // so that nodes that were started together do not run their checks together
		delay = interval/2 + l.schedule.randomPart(interval/2)
	}
	return l.dueAfter(min(delay, l.schedule.retryDelay(l.record, interval)))
}

// dueAfter returns when a delay since the last run ends. Checks of one node start together, on whole seconds since the
// schedule began: each time that the processor wakes up costs as much as many checks.
func (l *loop) dueAfter(delay time.Duration) time.Time {
	began := l.schedule.began
	due := began.Add(l.began.Add(delay).Sub(began).Truncate(time.Second))
	if now := time.Now(); due.Before(now) {
		return now
	}
	return due
}

// randomPart returns a random duration up to d.
func (s *Schedule) randomPart(d time.Duration) time.Duration {
	return time.Duration(s.cfg.random() * float64(d))
}

// waitUntilDue waits until a run is due, and returns when that was. A run that is requested is due earlier.
func (l *loop) waitUntilDue(ctx context.Context, due time.Time) time.Time {
	for {
		select {
		case <-ctx.Done():
			return due
		case <-time.After(time.Until(due)):
			return due
		case <-l.nextGlance(due):
			if l.glance(ctx) {
				return time.Now()
			}
		case <-l.record.runRequested:
			due = l.bringForward(due, l.job.minRequestInterval())
		case <-l.runNow:
			due = l.bringForward(due, minRunInterval)
		}
	}
}

// bringForward returns the first time from now on at which the last run is minAge old, or due if that is earlier.
func (l *loop) bringForward(due time.Time, minAge time.Duration) time.Time {
	earliest := l.began.Add(minAge)
	if now := time.Now(); earliest.Before(now) {
		earliest = now
	}
	if earliest.Before(due) {
		return earliest
	}
	return due
}

// waitFor waits until done receives, and returns false if ctx ends before. In each interval that
// passes, it stores a failed run with the given reason.
func (l *loop) waitFor(ctx context.Context, done <-chan struct{}, reason error) bool {
	began := time.Now()
	for {
		select {
		case <-done:
			return true
		case <-ctx.Done():
			return false
		case <-time.After(l.job.Configured.Schedule().Interval):
			l.schedule.storeOutcome(ctx, l.record, outcome{err: reason, partial: true, overdue: true, took: time.Since(began)})
		}
	}
}

// waitUntilDone is like waitFor, but goes on waiting after ctx has ended.
func (l *loop) waitUntilDone(ctx context.Context, done <-chan struct{}, reason error) {
	if !l.waitFor(ctx, done, reason) {
		<-done
	}
}

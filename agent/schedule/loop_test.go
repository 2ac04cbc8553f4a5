package schedule

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

func TestWhenChecksRun(t *testing.T) {
	withSchedule(t, Config{}, func(t *testing.T, s *Schedule) {
		report := reportStatuses(health.OK, health.OK, health.OK, health.Critical)
		mayReport := make(chan struct{}) // else the first result and SetJobs may count as one change
		one := &fakeCheck{run: func(ctx context.Context, n int, r *check.Report) error {
			<-mayReport
			return report(ctx, n, r)
		}}
		s.SetJobs([]Job{newJob(t, "one", one)})
		begin := time.Now()
		<-s.Changed() // by SetJobs
		close(mayReport)
		for _, step := range []struct {
			name    string
			advance time.Duration
			changes int
		}{
			{"first result", time.Second, 1},
			{"same result, and a problem that is not confirmed", 26 * time.Second, 0},
			{"confirmed problem", 4 * time.Second, 1},
		} {
			advance(step.advance)
			if n := len(s.Changed()); n != step.changes {
				t.Fatalf("%s: Changed receives %d times, want %d", step.name, n, step.changes)
			}
			if step.changes > 0 {
				<-s.Changed()
			}
		}
		wantResults(t, s, "one/a critical: a is broken")
		// The second run comes after half of the interval. The run that confirms the problem comes
		// after a third of it, on a whole second.
		if got := one.startsSince(begin); got != "0s 5s 15s 25s 28s" {
			t.Errorf("started at %s", got)
		}
	})
}

// A check that asks for it runs again early, also when its problem is confirmed. So the end of the problem shows soon.
func TestRepeatSoon(t *testing.T) {
	withSchedule(t, Config{}, func(t *testing.T, s *Schedule) {
		seldom := &fakeCheck{run: func(_ context.Context, n int, r *check.Report) error {
			if n > 3 {
				reportStatus(r, "a", health.OK)
				return nil
			}
			reportStatus(r, "a", health.Critical)
			r.RepeatSoon()
			return nil
		}}
		job := newJob(t, "seldom", seldom)
		seldom.Interval = 3 * time.Minute
		seldom.SuccessThreshold = 1
		begin := time.Now()
		s.SetJobs([]Job{job})
		advance(7 * time.Minute)
		if got := seldom.startsSince(begin); got != "0s 1m0s 2m0s 3m0s 6m0s" {
			t.Errorf("started at %s", got)
		}
	})
}

// A check that learns of a change between its runs need not wait, but cannot keep the agent busy.
func TestRunNow(t *testing.T) {
	withSchedule(t, Config{}, func(t *testing.T, s *Schedule) {
		one := &fakeCheck{run: reportStatuses(health.OK)}
		begin := time.Now()
		s.SetJobs([]Job{newJob(t, "one", one)})
		advance(7 * time.Second)
		for range 10 {
			one.runNow()
			advance(50 * time.Millisecond)
		}
		advance(12 * time.Second)
		if got := one.startsSince(begin); got != "0s 5s 7s 8s 18s" {
			t.Errorf("started at %s", got)
		}
	})
}

// The checks that may find the cause of a new problem run at once, and otherwise at their interval.
func TestCauseFindersRunSoon(t *testing.T) {
	// The problem begins after 15 s. While it lasts, it does not start the other check again.
	for isCheap, want := range map[bool]string{false: "0s 20s 1m20s 1m40s", true: "0s 15s 1m15s 1m30s 2m30s"} {
		causeCheck := check.Check{Name: "cause", Cheap: isCheap, Faults: []*check.Fault{{Name: "slow"}}}
		effectCheck := check.Check{Name: "effect", Faults: []*check.Fault{{Name: "late", Uses: []fault.Use{{Fault: "slow", AnyNode: true}}}}}
		withSchedule(t, Config{Checks: []check.Check{causeCheck, effectCheck}}, func(t *testing.T, s *Schedule) {
			cause := &fakeCheck{run: reportStatuses(health.OK)}
			effect := &fakeCheck{run: reportStatuses(health.OK, health.OK, health.Critical)}
			jobs := []Job{newJob(t, "cause", cause), newJob(t, "effect", effect)}
			jobs[0].Check = causeCheck
			jobs[1].Check = effectCheck
			cause.Interval = time.Minute
			begin := time.Now()
			s.SetJobs(jobs)
			advance(90 * time.Second)
			s.RunSoon("cause")
			advance(time.Minute)
			if got := cause.startsSince(begin); got != want {
				t.Errorf("cheap=%t: started at %s, want %s", isCheap, got, want)
			}
		})
	}
}

func TestResultsOfRuns(t *testing.T) {
	const notConfirmed = "not yet confirmed as "
	type step struct {
		advance time.Duration
		want    []string
	}
	for name, tc := range map[string]struct {
		run   func(ctx context.Context, n int, r *check.Report) error
		steps []step
	}{
		"panic": {
			run: func(_ context.Context, n int, r *check.Report) error {
				reportStatus(r, "a", health.Warning)
				if n == 2 {
					panic("out of fuses")
				}
				reportStatus(r, "b", health.OK)
				return nil
			},
			steps: []step{
				{4 * time.Second, []string{
					"one/a warning: a is slow",
					"one/b ok: " + notConfirmed + "unknown, run 1 of 2: the one check is incomplete: no result for b: check panicked: out of fuses",
					"one/run unknown: check panicked: out of fuses",
				}},
				{10 * time.Second, []string{"one/a warning: a is slow", "one/b ok"}},
			},
		},
		"error": {
			run: func(ctx context.Context, n int, _ *check.Report) error {
				if n > 1 {
					<-ctx.Done()
					return ctx.Err()
				}
				return errors.New("no credentials")
			},
			steps: []step{
				{time.Second, []string{"one/run unknown: no credentials"}},
				{10 * time.Second, []string{"one/run unknown: the one check has not finished within its timeout of 5s: context deadline exceeded"}},
			},
		},
		"interrupted, but without an error": {
			run: func(ctx context.Context, n int, r *check.Report) error {
				reportStatus(r, "a", health.OK)
				if n > 1 {
					<-ctx.Done()
					return nil
				}
				reportStatus(r, "b", health.OK)
				return nil
			},
			steps: []step{
				{31 * time.Second, []string{"one/a ok", "one/b unknown: the one check timed out: no result for b"}},
			},
		},
		"subject that has gone, and one that is reported twice": {
			run: func(_ context.Context, n int, r *check.Report) error {
				if n == 1 {
					reportStatus(r, "gone", health.OK)
				}
				reportStatus(r, "twice", health.Warning)
				reportStatus(r, "twice", health.OK)
				return nil
			},
			steps: []step{
				{time.Second, []string{"one/gone ok", "one/twice unknown: twice is slow; " + notConfirmed + "warning, run 1 of 2"}},
				{9 * time.Second, []string{"one/twice warning: twice is slow"}},
			},
		},
		"subject that was not checked": {
			run: func(_ context.Context, n int, r *check.Report) error {
				r.Unchanged("never reported")
				if n%2 == 0 {
					r.Unchanged("a")
					return nil
				}
				reportStatus(r, "a", health.Critical)
				return nil
			},
			steps: []step{
				{4 * time.Second, []string{"one/a unknown: a is broken; " + notConfirmed + "critical, run 1 of 2"}}, // run 2
				{4 * time.Second, []string{"one/a critical: a is broken"}},                                          // run 3
			},
		},
		"hanging run": { // run 3 begins at 13.3 s, is overdue at 19.3 s, and ends at 58.3 s
			run: func(_ context.Context, n int, r *check.Report) error {
				reportStatus(r, "a", health.Warning)
				if n == 3 {
					time.Sleep(45 * time.Second)
					reportStatus(r, "b", health.Critical) // too late
				}
				reportStatus(r, "b", health.OK)
				return nil
			},
			steps: []step{
				{20 * time.Second, []string{
					"one/a warning: a is slow",
					"one/b ok: " + notConfirmed + "unknown, run 1 of 2: the one check is incomplete: no result for b: the one check has not finished since it started at 2000-01-01 00:00:13 UTC",
					"one/run unknown: the one check has not finished since it started at 2000-01-01 00:00:13 UTC",
				}},
				{20 * time.Second, []string{
					"one/a unknown: the one check is incomplete: no result for a: the one check has not finished since it started at 2000-01-01 00:00:13 UTC",
					"one/b unknown: the one check is incomplete: no result for b: the one check has not finished since it started at 2000-01-01 00:00:13 UTC",
					"one/run unknown: the one check has not finished since it started at 2000-01-01 00:00:13 UTC",
				}},
				{30 * time.Second, []string{"one/a warning: a is slow", "one/b ok"}},
			},
		},
	} {
		t.Run(name, func(t *testing.T) {
			withSchedule(t, Config{}, func(t *testing.T, s *Schedule) {
				s.SetJobs([]Job{newJob(t, "one", &fakeCheck{run: tc.run})})
				for _, step := range tc.steps {
					advance(step.advance)
					wantResults(t, s, step.want...)
				}
			})
		})
	}
}

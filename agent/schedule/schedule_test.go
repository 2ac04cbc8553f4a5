package schedule

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-kit/log"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// A check whose environment is broken does not stop the others, and starts when that is repaired.
func TestStart(t *testing.T) {
	withSchedule(t, Config{}, func(t *testing.T, s *Schedule) {
		errAbsent := fmt.Errorf("etcd is %w", check.ErrAbsent)
		etcd := &fakeCheck{startErr: errAbsent, run: reportStatuses(health.OK)}
		required := &fakeCheck{startErr: errAbsent, run: reportStatuses(health.OK)}
		broken := &fakeCheck{startErr: errors.New("kubeconfig: is empty"), run: reportStatuses(health.OK)}
		working := &fakeCheck{run: reportStatuses(health.OK)}
		jobs := []Job{
			newJob(t, "etcd", etcd),
			newJob(t, "required", required),
			newJob(t, "broken", broken),
			newJob(t, "working", working),
		}
		jobs[1].Required = true
		s.SetJobs(jobs)
		advance(2 * time.Second)
		wantResults(t, s, "broken/run unknown: kubeconfig: is empty", "required/run unknown: etcd is not on this node", "working/a ok")
		if !s.FirstRoundEnded() {
			t.Error("the first round has not ended")
		}
		for _, c := range []*fakeCheck{etcd, required, broken} {
			c.repair()
		}
		advance(40 * time.Second)
		wantResults(t, s, "broken/a ok", "etcd/a ok", "required/a ok", "working/a ok")

		// A reload restarts only the checks with other settings, because a restart loses what a check has in memory.
		closedBefore := etcd.closed // after starts that failed
		changed := &fakeCheck{run: reportStatuses(health.OK)}
		jobs[3] = newJob(t, "working", changed)
		s.SetJobs(jobs)
		advance(2 * time.Second)
		if etcd.closed != closedBefore {
			t.Error("the reload restarted a check whose settings have not changed")
		}
		if working.closed != 1 || len(changed.runStarts) == 0 {
			t.Error("the reload did not restart the check whose settings have changed")
		}
	})
}

// All nodes may have the same flags, also a server of k3s that runs no kubelet on purpose.
func TestRequiredCheckOfWhatIsTurnedOff(t *testing.T) {
	withSchedule(t, Config{}, func(t *testing.T, s *Schedule) {
		job := newJob(t, "kubelet", &fakeCheck{startErr: check.ErrTurnedOff})
		job.Required = true
		s.SetJobs([]Job{job})
		advance(2 * time.Second)
		wantResults(t, s)
	})
}

func TestSetJobs(t *testing.T) {
	withSchedule(t, Config{}, func(t *testing.T, s *Schedule) {
		first := &fakeCheck{run: reportStatuses(health.Critical)}
		removed := &fakeCheck{run: reportStatuses(health.OK)}
		s.SetJobs([]Job{newJob(t, "one", first), newJob(t, "two", removed)})
		advance(4 * time.Second)
		since := s.Results()[0].Since

		second := &fakeCheck{run: func(_ context.Context, n int, r *check.Report) error {
			reportStatus(r, "a", health.Critical)
			if n == 2 {
				time.Sleep(time.Minute)
			}
			return nil
		}}
		s.SetJobs([]Job{newJob(t, "one", second)})
		advance(time.Second)
		wantResults(t, s, "one/a critical: a is broken")
		if got := s.Results()[0].Since; !got.Equal(since) {
			t.Errorf("a reload moved Since from %v to %v", since, got)
		}
		if first.closed != 1 || removed.closed != 1 {
			t.Error("replaced checks were not closed")
		}

		advance(5 * time.Second) // now a run hangs
		third := &fakeCheck{run: reportStatuses(health.OK)}
		s.SetJobs([]Job{newJob(t, "one", third)})
		advance(50 * time.Second)
		stillHanging := time.Now()
		if got := s.Results()[0]; got.Status != health.Unknown {
			t.Errorf("while the old run hangs: %+v", got)
		}
		advance(20 * time.Second)
		wantResults(t, s, "one/a ok")
		if third.runStarts[0].Before(stillHanging) {
			t.Error("a run started while one with the earlier settings was hanging")
		}
	})
}

type fakeGroup struct {
	check.Timing
	members map[string]check.Settings
}

func (g fakeGroup) Start(*check.Env) (check.Run, error) { return nil, check.ErrAbsent }
func (g fakeGroup) Members() map[string]check.Settings  { return g.members }

// Each member of a group has its own timing, and one that hangs does not stop the others.
func TestGroup(t *testing.T) {
	withSchedule(t, Config{Checks: []check.Check{{Name: "own"}}}, func(t *testing.T, s *Schedule) {
		quick := &fakeCheck{
			t:      t,
			Timing: check.Timing{Interval: 2 * time.Second, Timeout: time.Second, FailureThreshold: 1, SuccessThreshold: 1},
			run: func(_ context.Context, _ int, r *check.Report) error {
				reportStatus(r, "quick", health.Critical)
				return nil
			},
		}
		slow := &fakeCheck{
			t:      t,
			Timing: check.Timing{Interval: 30 * time.Second, Timeout: 15 * time.Second, FailureThreshold: 3, SuccessThreshold: 1},
			run: func(_ context.Context, _ int, r *check.Report) error {
				reportStatus(r, "slow", health.Critical)
				return nil
			},
		}
		hanging := &fakeCheck{
			t:      t,
			Timing: check.Timing{Interval: 10 * time.Second, Timeout: 5 * time.Second, FailureThreshold: 1, SuccessThreshold: 1},
			run: func(context.Context, int, *check.Report) error {
				time.Sleep(25 * time.Second)
				return nil
			},
		}
		group := Job{
			Check:      check.Check{Name: "own"},
			Configured: fakeGroup{every10s, map[string]check.Settings{"quick": quick, "slow": slow, "hung": hanging}},
		}
		s.SetJobs([]Job{group})
		advance(19 * time.Second)
		wantResults(t, s, "own/quick critical: quick is broken",
			"own/run of hung unknown: the own/hung check has not finished since it started at 2000-01-01 00:00:00 UTC",
			"own/slow unknown: slow is broken; not yet confirmed as critical, run 2 of 3")

		group.Configured = fakeGroup{every10s, map[string]check.Settings{"quick": quick}}
		s.SetJobs([]Job{group})
		advance(10 * time.Second)
		wantResults(t, s, "own/quick critical: quick is broken")
	})
}

func TestStates(t *testing.T) {
	startedUntil := time.Date(2000, 1, 1, 0, 0, 20, 0, time.UTC) // 20 s after the test begins
	withSchedule(t, Config{StartedUntil: startedUntil}, func(t *testing.T, s *Schedule) {
		pods := newJob(t, "pods", &fakeCheck{run: func(_ context.Context, n int, r *check.Report) error {
			if n < 8 {
				r.State(check.Cordoned)
			}
			reportStatus(r, "a", health.Critical)
			return nil
		}})
		pods.Workload = true
		disk := newJob(t, "disk", &fakeCheck{run: reportStatuses(health.Critical)})
		s.SetJobs([]Job{pods, disk})

		advance(11 * time.Second)
		wantResults(t, s, "disk/a unknown: the node is starting up, otherwise critical: a is broken", "pods/a unknown: the node is starting up, otherwise critical: a is broken")
		advance(11 * time.Second)
		wantResults(t, s, "disk/a critical: a is broken", "pods/a unknown: the node is cordoned, otherwise critical: a is broken")
		if got := s.Results()[1]; got.Fault != "pods" || len(got.Blames) != 1 {
			t.Errorf("the result has lost its fault or what it blames: %+v", got)
		}
		advance(60 * time.Second)
		wantResults(t, s, "disk/a critical: a is broken", "pods/a critical: a is broken")
	})
}

func TestDeletedNodeShowsOnlyItsDeletion(t *testing.T) {
	withSchedule(t, Config{}, func(t *testing.T, s *Schedule) {
		kubelet := newJob(t, "kubelet", &fakeCheck{run: func(_ context.Context, n int, r *check.Report) error {
			if n < 4 {
				r.State(check.Cordoned)
				r.State(check.Deleted)
				r.About("node", "node").Warning("was deleted").Is(fault.Removed)
			}
			return nil
		}})
		kubelet.Workload = true
		dns := newJob(t, "dns", &fakeCheck{run: reportStatuses(health.Critical)})
		smoke := newJob(t, "smoke", &fakeCheck{run: reportStatuses(health.Unknown)})
		s.SetJobs([]Job{kubelet, dns, smoke})

		advance(22 * time.Second)
		wantResults(t, s, "kubelet/node warning: node was deleted")
		if states := s.States(); states[0] != check.Deleted {
			t.Errorf("other nodes learn of the first of the states %v", states)
		}
		advance(60 * time.Second)
		wantResults(t, s, "dns/a critical: a is broken", "smoke/a unknown: a cannot be asked")
	})
}

func hangForAMinute(_ context.Context, _ int, r *check.Report) error {
	reportStatus(r, "b", health.Warning)
	time.Sleep(time.Minute)
	return nil
}

func TestRunDoesNotWaitForHangingCheck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hanging := &fakeCheck{run: hangForAMinute}
		s := New(Config{Env: check.Env{Logger: log.NewNopLogger()}})
		s.SetJobs([]Job{newJob(t, "one", hanging)})
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()
		if err := s.Run(ctx); err == nil || !strings.Contains(err.Error(), "[one]") {
			t.Errorf("Run returned %v, want an error that names the check", err)
		}
		advance(time.Minute)
		if hanging.closed != 1 {
			t.Error("the check was not closed when it returned")
		}
	})
}

func TestOnceWaitsForPendingResult(t *testing.T) {
	for name, test := range map[string]struct {
		pendingRuns int
		wantRuns    int
		want        health.Status
	}{
		"a result at once":         {pendingRuns: 0, wantRuns: 1, want: health.Critical},
		"a result in a later run":  {pendingRuns: 2, wantRuns: 3, want: health.Critical},
		"a test that does not end": {pendingRuns: 100, wantRuns: maxPendingRuns, want: health.OK},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				runs := 0
				run := func(_ context.Context, _ int, r *check.Report) error {
					runs++
					subject := r.About("a", "a")
					if runs <= test.pendingRuns {
						r.Pending()
					} else {
						subject.Critical("fails")
					}
					return nil
				}
				results, _ := RunOnce(t.Context(), check.Env{}, []Job{newJob(t, "one", &fakeCheck{run: run})})
				if runs != test.wantRuns || len(results) != 1 || results[0].Status != test.want {
					t.Errorf("%d runs with the results %+v, want %d and %v", runs, results, test.wantRuns, test.want)
				}
			})
		})
	}
}

func TestOnceDoesNotWaitForHangingCheck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		startHangs := &fakeCheck{startTakes: 30 * time.Second, run: reportStatuses(health.OK)}
		results, off := RunOnce(t.Context(), check.Env{Logger: log.NewNopLogger()}, []Job{
			newJob(t, "one", &fakeCheck{run: reportStatuses(health.Critical)}),
			newJob(t, "two", &fakeCheck{run: hangForAMinute}),
			newJob(t, "three", &fakeCheck{startErr: check.ErrAbsent}),
			newJob(t, "four", startHangs),
		})
		var got []string
		for _, r := range results {
			got = append(got, r.Check+"/"+r.Subject+" "+r.Status.String())
		}
		if got := strings.Join(got, ", "); got != "four/run unknown, one/a critical, two/b warning, two/run unknown" {
			t.Errorf("results: %s", got)
		}
		if len(off) != 1 || off[0].Check != "three" {
			t.Errorf("off: %v", off)
		}
		advance(time.Minute)
		if startHangs.closed != 1 {
			t.Errorf("the check whose start hung was closed %d times after that, want once", startHangs.closed)
		}
	})
}

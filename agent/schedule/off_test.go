package schedule

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

func TestCheckIsOffUntilItGetsItsRights(t *testing.T) {
	f := &fakeCheck{run: func(_ context.Context, n int, r *check.Report) error {
		if n == 1 {
			return check.Absent("it lacks rights")
		}
		reportStatus(r, "a", health.OK)
		return nil
	}}
	withSchedule(t, Config{}, func(t *testing.T, s *Schedule) {
		s.SetJobs([]Job{newJob(t, "x", f)})
		advance(time.Second)
		wantResults(t, s)
		advance(time.Minute)
		wantResults(t, s, "x/a ok")
	})
}

func TestRequiredCheckIsNeverOff(t *testing.T) {
	withSchedule(t, Config{}, func(t *testing.T, s *Schedule) {
		job := newJob(t, "x", &fakeCheck{run: func(context.Context, int, *check.Report) error { return check.Absent("it lacks rights") }})
		if _, off := RunOnce(t.Context(), check.Env{}, []Job{job}); !slices.Equal(off, []AbsentCheck{{"x", "it lacks rights"}}) {
			t.Errorf("in a single run, these are off: %v", off)
		}
		s.SetJobs([]Job{job})
		advance(time.Second)
		wantResults(t, s)
		job.Required = true
		s.SetJobs([]Job{job})
		advance(time.Second)
		wantResults(t, s, "x/run unknown: it lacks rights")
	})
}

func TestChecksThatRunAndThatAreOff(t *testing.T) {
	withSchedule(t, Config{}, func(t *testing.T, s *Schedule) {
		absent := newJob(t, "", &fakeCheck{startErr: check.ErrAbsent}).Configured
		slow := newJob(t, "", &fakeCheck{startTakes: 2 * time.Second, run: reportStatuses(health.OK)}).Configured
		s.SetJobs([]Job{
			{Check: check.Check{Name: "empty"}, Configured: fakeGroup{Timing: every10s}},
			{Check: check.Check{Name: "partly"}, Configured: fakeGroup{members: map[string]check.Settings{"absent": absent, "slow": slow}}},
		})
		advance(time.Second)
		if s.FirstRoundEnded() {
			t.Error("the first round has ended before a check has started")
		}
		advance(2 * time.Second)
		if off := s.DisabledChecks(); !s.FirstRoundEnded() || !slices.Equal(off, []string{"empty"}) {
			t.Errorf("the first round has ended: %t; these are off: %v", s.FirstRoundEnded(), off)
		}
		if got, want := s.Facts(), (health.Facts{{Name: health.Checks, Value: "partly"}}); !slices.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	})
}

// Each change makes the agent send a frame to all nodes, so it is none that a subject is still absent.
func TestStillAbsent(t *testing.T) {
	withSchedule(t, Config{}, func(t *testing.T, s *Schedule) {
		etcd := &fakeCheck{startErr: check.ErrAbsent, run: reportStatuses(health.OK)}
		s.SetJobs([]Job{newJob(t, "etcd", etcd)})
		advance(2 * time.Second)
		<-s.Changed()
		advance(3 * absentRetryInterval)
		if len(s.Changed()) > 0 {
			t.Error("Changed receives although the subject is still absent")
		}
		etcd.repair()
		advance(absentRetryInterval)
		if len(s.Changed()) == 0 {
			t.Error("Changed does not receive when the subject appears")
		}
	})
}

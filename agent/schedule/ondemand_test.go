package schedule

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

func TestObserveLeavesTheResultsAlone(t *testing.T) {
	withSchedule(t, Config{}, func(t *testing.T, s *Schedule) {
		s.SetJobs([]Job{newJob(t, "etcd", &fakeCheck{run: reportStatuses(health.OK, health.Critical)})})
		advance(time.Second)
		for range 3 {
			found, err := s.Observe(t.Context(), []string{"etcd"}, time.Second)
			if err != nil || len(found.Results) != 1 || found.Results[0].Status != health.Critical {
				t.Errorf("got %+v, %v", found, err)
			}
		}
		wantResults(t, s, "etcd/a ok")
	})
}

func TestObserveDoesNotRepeatACheckThatHangs(t *testing.T) {
	withSchedule(t, Config{}, func(t *testing.T, s *Schedule) {
		hanging := &fakeCheck{run: func(_ context.Context, n int, _ *check.Report) error {
			if n == 2 {
				time.Sleep(2 * time.Second)
			}
			return nil
		}}
		s.SetJobs([]Job{newJob(t, "etcd", hanging)})
		advance(time.Second)
		for range 2 {
			if _, err := s.Observe(t.Context(), []string{"etcd"}, time.Second); err == nil {
				t.Error("no error")
			}
		}
		advance(2 * time.Second)
	})
}

func TestObserveSkipsAbsentChecksAndFindsStates(t *testing.T) {
	withSchedule(t, Config{}, func(t *testing.T, s *Schedule) {
		cordoned := &fakeCheck{run: func(_ context.Context, n int, r *check.Report) error {
			if n > 1 {
				r.State(check.Cordoned)
			}
			return nil
		}}
		s.SetJobs([]Job{newJob(t, "etcd", &fakeCheck{startErr: check.ErrAbsent}), newJob(t, "kubelet", cordoned)})
		advance(time.Second)
		found, err := s.Observe(t.Context(), []string{"etcd", "kubelet"}, time.Second)
		if err != nil || len(found.Results) > 0 || !slices.Equal(found.States, []check.State{check.Cordoned}) {
			t.Errorf("got %+v, %v", found, err)
		}
	})
}

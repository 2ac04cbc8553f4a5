package schedule

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

func TestCheckWithoutResultRunsAgainSoon(t *testing.T) {
	const ok, unknown = health.OK, health.Unknown
	for name, test := range map[string]struct {
		interval, watched time.Duration
		statuses          []health.Status // the last one stays
		want              string
	}{
		"until it has one": {5 * time.Minute, 6 * time.Minute, []health.Status{unknown, unknown, unknown, ok}, "0s 10s 20s 30s 5m30s"},
		"less and less often": {time.Minute, 7 * time.Minute, []health.Status{unknown},
			"0s 10s 20s 30s 40s 50s 1m2s 1m17s 1m36s 2m0s 2m30s 3m7s 3m53s 4m51s 5m51s 6m51s"},
		"a long interval":        {time.Hour, 5 * time.Minute, []health.Status{unknown}, "0s 2m0s 4m0s"},
		"a short interval":       {30 * time.Second, 50 * time.Second, []health.Status{unknown}, "0s 15s 45s"},
		"not after one accident": {5 * time.Minute, 5 * time.Minute, []health.Status{ok, unknown, ok}, "0s 2m30s 4m10s"},
		"not to confirm a fault": {5 * time.Minute, 2 * time.Minute, []health.Status{health.Critical}, "0s 1m40s"},
	} {
		t.Run(name, func(t *testing.T) {
			withSchedule(t, Config{}, func(t *testing.T, s *Schedule) {
				seldom := &fakeCheck{run: func(_ context.Context, n int, r *check.Report) error {
					reportStatus(r, "a", test.statuses[min(n, len(test.statuses))-1])
					return nil
				}}
				job := newJob(t, "seldom", seldom)
				seldom.Interval = test.interval
				seldom.SuccessThreshold = 1
				begin := time.Now()
				s.SetJobs([]Job{job})
				advance(test.watched)
				if got := seldom.startsSince(begin); got != test.want {
					t.Errorf("started at %s", got)
				}
			})
		})
	}
}

func TestFailedStartIsRepeatedSoon(t *testing.T) {
	withSchedule(t, Config{}, func(t *testing.T, s *Schedule) {
		seldom := &fakeCheck{run: reportStatuses(health.OK), startErr: errors.New("not yet")}
		job := newJob(t, "seldom", seldom)
		seldom.Interval = 5 * time.Minute
		begin := time.Now()
		s.SetJobs([]Job{job})
		advance(15 * time.Second)
		seldom.repair()
		advance(time.Minute)
		if got := seldom.startsSince(begin); got != "20s" {
			t.Errorf("started at %s", got)
		}
	})
}

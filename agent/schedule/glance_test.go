package schedule

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// The check runs after 0 s and 150 s, unless a glance brings it forward.
func TestGlance(t *testing.T) {
	broken := reportStatuses(health.OK, health.Critical)
	for name, test := range map[string]struct {
		glance func(second int) (bool, error)
		run    func(context.Context, int, *check.Report) error
		starts string
	}{
		"nothing changes": {
			glance: func(int) (bool, error) { return false, nil },
			run:    reportStatuses(health.OK),
			starts: "0s 2m30s",
		},
		"a problem is found, and soon confirmed": {
			glance: func(second int) (bool, error) { return second > 25, nil },
			run:    broken,
			starts: "0s 30s 40s",
		},
		"the end of the problem is found, too": {
			glance: func(second int) (bool, error) { return second > 25 && second < 135, nil },
			run:    reportStatuses(health.OK, health.Critical, health.Critical, health.OK),
			starts: "0s 30s 40s 2m20s 2m30s",
		},
		"the run finds nothing": {
			glance: func(second int) (bool, error) { return second > 25, nil },
			run:    reportStatuses(health.OK),
			starts: "0s 30s",
		},
		"the answer goes back and forth": {
			glance: func(second int) (bool, error) { return second%20 == 10, nil },
			run:    reportStatuses(health.OK),
			starts: "0s 10s 2m0s",
		},
		"the glance fails": {
			glance: func(int) (bool, error) { return true, errors.New("no answer") },
			run:    broken,
			starts: "0s 2m30s",
		},
		"the glance panics": {
			glance: func(int) (bool, error) { panic("out of fuses") },
			run:    broken,
			starts: "0s 2m30s",
		},
	} {
		t.Run(name, func(t *testing.T) {
			withSchedule(t, Config{}, func(t *testing.T, s *Schedule) {
				begin := time.Now()
				seldom := &fakeCheck{Timing: check.Every(5*time.Minute, time.Second), run: test.run}
				seldom.glance = func(context.Context) (bool, error) { return test.glance(int(time.Since(begin).Seconds())) }
				s.SetJobs([]Job{newJob(t, "seldom", seldom)})
				advance(200 * time.Second)
				if got := seldom.startsSince(begin); got != test.starts {
					t.Errorf("started at %s, want %s", got, test.starts)
				}
			})
		})
	}
}

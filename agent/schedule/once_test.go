package schedule

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

func TestOnceLeavesARunThatHangsAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		repaired := make(chan struct{})
		defer close(repaired)
		hanging := &fakeCheck{run: func(_ context.Context, _ int, r *check.Report) error {
			r.Pending()
			<-repaired
			return nil
		}}
		results, _ := RunOnce(t.Context(), check.Env{}, []Job{newJob(t, "x", hanging)})
		synctest.Wait()
		if len(results) != 1 || results[0].Status != health.Unknown || len(hanging.runStarts) != 1 || hanging.closed > 0 {
			t.Errorf("%d runs, closed %d times: %+v", len(hanging.runStarts), hanging.closed, results)
		}
	})
}

func TestOnceClosesACheckAndBlamesNoTimeoutThatHasNotPassed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		impatient := &fakeCheck{run: func(context.Context, int, *check.Report) error { return context.DeadlineExceeded }}
		results, _ := RunOnce(t.Context(), check.Env{}, []Job{newJob(t, "x", impatient)})
		if len(results) != 1 || results[0].Reason != "context deadline exceeded" || impatient.closed != 1 {
			t.Errorf("closed %d times: %+v", impatient.closed, results)
		}
	})
}

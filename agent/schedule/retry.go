package schedule

import (
	"time"

	"github.com/grapevine-mesh/grapevine/internal/health"
)

const (
	// minRetriedInterval is the interval from which a check without a result runs again early.
	minRetriedInterval = time.Minute
	// minRetryDelay is the shortest time between two such runs.
	minRetryDelay = 10 * time.Second
)

// retryDelay returns how long a check may wait for its next run. While it has a subject that is unknown, as after a
// reboot, that is a quarter of the time for which that has lasted. So it costs about 20 runs more, however long it lasts.
func (s *Schedule) retryDelay(rec *record, interval time.Duration) time.Duration {
	if interval < minRetriedInterval {
		return interval
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	delay := interval
	for _, subject := range rec.subjects {
		// A problem that waits for its confirmation is shown as unknown, too. It gets the usual time to pass.
		if subject.shown.Status == health.Unknown && subject.latest().Status == health.Unknown {
			delay = min(delay, time.Since(subject.shown.Since)/4)
		}
	}
	return max(delay, minRetryDelay, interval/30)
}

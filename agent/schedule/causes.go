package schedule

import (
	"slices"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/base/wake"
	"github.com/grapevine-mesh/grapevine/internal/fault"
)

// findCauseFinders returns for each fault the names of the checks that may find its cause: a fault
// that it uses, or one on a lower level. They run soon after the fault has appeared.
func findCauseFinders(checks []check.Check) map[fault.Name][]string {
	finders := make(map[fault.Name][]string)
	for _, c := range checks {
		for _, effect := range c.Faults {
			for _, other := range checks {
				if other.Name != c.Name && findsCause(other, effect) {
					finders[effect.Name] = append(finders[effect.Name], other.Name)
				}
			}
		}
	}
	return finders
}

func findsCause(c check.Check, effect *check.Fault) bool {
	return slices.ContainsFunc(c.Faults, func(cause *check.Fault) bool {
		if cause.Level < effect.Level {
			return true
		}
		return slices.ContainsFunc(effect.Needs(), func(use fault.Use) bool { return use.Fault == cause.Name })
	})
}

// RunSoon has a check run again before its interval has passed, but not before a third of it has, unless it is cheap.
func (s *Schedule) RunSoon(check string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.runSoonLocked([]string{check})
}

// minRequestInterval returns how old the last run has to be before RunSoon starts the next.
func (j *Job) minRequestInterval() time.Duration {
	if j.Cheap {
		return minRunInterval
	}
	return j.Configured.Schedule().Interval / 3
}

func (s *Schedule) runSoonLocked(checks []string) {
	for _, rec := range s.records {
		if slices.Contains(checks, rec.Name) {
			wake.Up(rec.runRequested)
		}
	}
}

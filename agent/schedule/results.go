package schedule

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// Results returns all results, sorted by check and subject.
func (s *Schedule) Results() []health.Result {
	s.mu.Lock()
	defer s.mu.Unlock()
	states := s.statesLocked()
	count := 0
	for _, rec := range s.records {
		count += len(rec.subjects)
	}
	results := slices.Grow([]health.Result(nil), count)
	for _, rec := range s.records {
		for _, subject := range rec.subjects {
			if result, isShown := excuseProblem(subject.shown, rec.Workload, states); isShown {
				results = append(results, result)
			}
		}
	}
	sortResults(results)
	return results
}

func sortResults(results []health.Result) {
	slices.SortFunc(results, func(a, b health.Result) int {
		return cmp.Or(cmp.Compare(a.Check, b.Check), cmp.Compare(a.Subject, b.Subject))
	})
}

// Facts returns the facts from the last run of each check, and which checks have results.
func (s *Schedule) Facts() (facts health.Facts) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var checks []string
	for _, rec := range s.records {
		facts = append(facts, rec.content.Facts...)
		if len(rec.subjects) > 0 {
			checks = append(checks, rec.Name)
		}
	}
	slices.Sort(checks)
	return append(facts, health.Fact{Name: health.Checks, Value: strings.Join(slices.Compact(checks), " ")})
}

// States returns the states of the node, the most important first.
func (s *Schedule) States() []check.State {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.statesLocked()
}

func (s *Schedule) statesLocked() []check.State {
	var states []check.State
	if time.Now().Before(s.cfg.StartedUntil) {
		states = append(states, check.Starting)
	}
	for _, rec := range s.records {
		states = append(states, rec.content.States...)
	}
	return byImportance(states)
}

// byImportance returns each of the states once, the most important first.
func byImportance(states []check.State) (sorted []check.State) {
	for _, state := range []check.State{check.Deleted, check.ShuttingDown, check.Starting, check.Cordoned} {
		if slices.Contains(states, state) {
			sorted = append(sorted, state)
		}
	}
	return sorted
}

// excuseProblem returns r as unknown if it is a problem that is expected in one of the states of
// the node. A cordoned node excuses only checks of its workload. The only problem of a deleted node
// that is shown is its deletion.
func excuseProblem(r health.Result, workload bool, states []check.State) (_ health.Result, isShown bool) {
	if slices.Contains(states, check.Deleted) {
		return r, r.Status == health.OK || r.Form == fault.Removed
	}
	if r.Status != health.Warning && r.Status != health.Critical {
		return r, true
	}
	for _, state := range states {
		if state != check.Cordoned || workload {
			r.Describe(fmt.Sprintf("the node is %s, otherwise %s", state, r.Status), r.Reason)
			r.Status = health.Unknown
			return r, true
		}
	}
	return r, true
}

package faults

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
)

// finding is a problem that grapevine status has shown on some node, without a break.
type finding struct {
	sightings []sighting // oldest first
}

// sighting is a problem in the answer of one agent.
type sighting struct {
	problem string // see describe
	time    time.Time
}

// findingBreak is how long no agent has to show a problem until its return is a new finding.
const findingBreak = 10 * time.Second

// addFindings keeps all that an answer shows, if the fault has explanations to judge it by.
func (rec *recording) addFindings(now time.Duration, status *diagnosis.Status) {
	if rec.fault.explanations == nil {
		return
	}
	addProblemsOfCauses(status)
	for _, problem := range shownProblems(groups(status)) {
		rec.addSighting(sighting{problem: describe(problem), time: rec.began.Add(now)})
	}
}

// shownProblems returns the problems of groups, and those of all their effects.
func shownProblems(groups []diagnosis.Group) []diagnosis.Problem {
	var all []diagnosis.Problem
	for _, group := range groups {
		for f := range group.Findings() {
			all = append(all, *f.Problem)
		}
		all = append(all, shownProblems(group.Effects)...)
	}
	return all
}

// addSighting extends the finding that a sighting continues, or begins a new one.
func (rec *recording) addSighting(s sighting) {
	rec.mu.Lock()
	defer rec.mu.Unlock()
	for i := range rec.findings {
		earlier := &rec.findings[i]
		latest := earlier.sightings[len(earlier.sightings)-1]
		if withoutReason(latest.problem) == withoutReason(s.problem) && s.time.Sub(latest.time) < findingBreak {
			earlier.sightings = append(earlier.sightings, s)
			return
		}
	}
	rec.findings = append(rec.findings, finding{sightings: []sighting{s}})
}

// falseFindings logs all findings, and returns each one that was not true once, without its reason.
func (rec *recording) falseFindings(t *testing.T) []string {
	var all []string
	for _, f := range rec.findings {
		reasons, unexplained := f.judge(rec.fault.explanations)
		if len(unexplained) == 0 {
			t.Logf("true, since %s: %s", strings.Join(reasons, " and "), f.sightings[0])
			continue
		}
		t.Logf("NOT TRUE until %s: %s", unexplained[len(unexplained)-1].time.Format(time.TimeOnly), unexplained[0])
		all = append(all, withoutReason(unexplained[0].problem))
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// judge returns the reasons why a finding was true, and the sightings for which there is none.
func (f finding) judge(known *explanations) (reasons []string, unexplained []sighting) {
	for _, s := range f.sightings {
		found := known.find(s.problem, s.time)
		if len(found) == 0 {
			unexplained = append(unexplained, s)
		}
		reasons = append(reasons, found...)
	}
	slices.Sort(reasons)
	return slices.Compact(reasons), unexplained
}

func (s sighting) String() string { return s.time.Format(time.TimeOnly) + " " + s.problem }

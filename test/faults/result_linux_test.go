package faults

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

// falseCauseTolerance is how long an agent may name an effect as the cause, until it has
// confirmed the true cause.
const falseCauseTolerance = 5 * time.Second

// result is the evaluation of a recording.
type result struct {
	// timeToCause is the time from the injection until all agents have named the fault first.
	// Agents that do not answer until the end of the fault do not count. 0: never.
	timeToCause time.Duration
	// falseCauses are the IDs of other causes that an agent has named for longer than
	// falseCauseTolerance. If nothing was injected, they are the results that have changed, and
	// for a fault with explanations the findings that have none.
	falseCauses []string
	timeToClear time.Duration // from the end of the fault until all answers were clear; 0: never
	pages       int
}

// measure holds a fault for a fixed time, while Prometheus watches the cluster.
func (c *cluster) measure(t *testing.T, f fault) result {
	inbox := c.startAlerting(t, c.observer)
	rec := c.record(t, f, func(rec *recording) {
		time.Sleep(time.Until(rec.began.Add(cmp.Or(f.Hold, 50*time.Second))))
		if f.Expect.HasCause() && rec.judged().Explained() == nil {
			rec.observe(1)
		}
	})
	if rec.hasSmokeProblem() {
		c.smokeDisturbed = rec.began.Add(rec.healed)
	}
	r := rec.evaluate(t, rec.healed)
	r.timeToClear = rec.timeToClear
	pages := pageSummaries(inbox)
	r.pages = len(pages)
	if len(pages) > 1 {
		t.Logf("pages: %q", pages)
	}
	t.Logf("scenario=%s named=%t seconds_to_cause=%s false_causes=%q seconds_to_clear=%s pages=%d",
		f.Name, r.timeToCause > 0, r.secondsToCause(f), strings.Join(r.falseCauses, ", "), r.secondsToClear(f), r.pages)
	return r
}

// evaluate returns a result without timeToClear and pages.
func (rec *recording) evaluate(t *testing.T, healed time.Duration) result {
	if rec.fault.explanations != nil {
		return result{falseCauses: rec.falseFindings(t)}
	}
	var r result
	allNameFault := true
	for node, samples := range rec.samples {
		samples = slices.DeleteFunc(slices.Clone(samples), func(s sample) bool { return s.time > healed })
		if len(samples) == 0 || samples[len(samples)-1].time < healed-10*time.Second {
			continue // the agent has not answered until the end
		}
		timeToCause, ok := findTimeToCause(samples)
		r.timeToCause = max(r.timeToCause, timeToCause)
		if !ok && rec.fault.Expect.HasCause() {
			t.Logf("%s has never named the cause first", node)
			allNameFault = false
		}
		r.addFalseCauses(t, node, samples)
		if rec.fault.Inject == nil {
			r.addChangedResults(t, samples)
		}
	}
	if !allNameFault {
		r.timeToCause = 0
	}
	return r
}

// findTimeToCause returns when an agent has first named the fault. If it did not answer for a
// while before that, it may have known the cause earlier: then the time is a second after its
// last answer without the cause, since that is the interval of the samples.
func findTimeToCause(samples []sample) (timeToCause time.Duration, ok bool) {
	first := slices.IndexFunc(samples, func(s sample) bool { return s.namesFault })
	switch first {
	case -1:
		return 0, false
	case 0:
		return samples[0].time, true
	}
	return min(samples[first].time, samples[first-1].time+time.Second), true
}

func (r *result) addFalseCauses(t *testing.T, node string, samples []sample) {
	since := map[string]time.Duration{} // by ID
	for _, s := range samples {
		for _, id := range s.falseCauses {
			start, ok := since[id]
			if !ok {
				since[id] = s.time
				continue
			}
			if s.time-start > falseCauseTolerance && !slices.Contains(r.falseCauses, id) {
				t.Logf("%s names %s after %.0f s", node, id, start.Seconds())
				r.falseCauses = append(r.falseCauses, id)
			}
		}
	}
}

// addChangedResults adds each problem that appears or disappears.
func (r *result) addChangedResults(t *testing.T, samples []sample) {
	for i := 1; i < len(samples); i++ {
		before := samples[i-1].problems
		after := samples[i].problems
		changed := append(withoutSameStatus(after, before), withoutSameStatus(before, after)...)
		for _, problem := range changed {
			status := withoutReason(problem)
			if !slices.Contains(r.falseCauses, status) {
				t.Logf("changed after %.0f s: %s", samples[i].time.Seconds(), problem)
				r.falseCauses = append(r.falseCauses, status)
			}
		}
	}
}

// withoutSameStatus returns the problems whose subjects do not have the same status in others.
func withoutSameStatus(problems, others []string) []string {
	return slices.DeleteFunc(slices.Clone(problems), func(problem string) bool {
		return slices.ContainsFunc(others, func(other string) bool { return withoutReason(other) == withoutReason(problem) })
	})
}

// withoutReason removes the reason from the result of describe.
func withoutReason(problem string) string {
	status, _, _ := strings.Cut(problem, ": ")
	return status
}

// matchesAny reports whether one of the regular expressions matches a text.
func matchesAny(patterns []string, text string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		return regexp.MustCompile(pattern).MatchString(text)
	})
}

// complaint says why the test of a fault fails. It is empty if the test succeeds.
func (r *result) complaint(f fault) string {
	hasCause := f.Expect.HasCause()
	maxPages := 0
	if hasCause {
		maxPages = 1
	}
	switch {
	case r.pages > maxPages:
		return fmt.Sprintf("%d pages were sent, at most %d are right", r.pages, maxPages)
	case hasCause && r.timeToCause == 0:
		return "not all agents have named the cause first"
	case f.Notifies && r.pages == 0:
		return "no page was sent"
	case !hasCause && len(r.falseCauses) > 0:
		return "there is no cause to name, but the agents report " + strings.Join(r.falseCauses, ", ")
	}
	return ""
}

// columns returns the measurements for the documentation.
func (r *result) columns(f fault) []string {
	falseCauses := strings.ReplaceAll(strings.Join(r.falseCauses, ", "), "|", " ") // | would end the column
	return []string{r.secondsToCause(f), cmp.Or(falseCauses, "none"), r.secondsToClear(f), strconv.Itoa(r.pages)}
}

func (r *result) secondsToCause(f fault) string {
	if !f.Expect.HasCause() {
		return "–"
	}
	return seconds(r.timeToCause)
}

func (r *result) secondsToClear(f fault) string {
	switch {
	case f.Inject == nil || f.explanations != nil:
		return "–"
	case r.timeToClear == 0:
		return "> " + seconds(clearTimeout)
	}
	return seconds(r.timeToClear)
}

func seconds(d time.Duration) string {
	if d == 0 {
		return "never"
	}
	return fmt.Sprintf("%.0f", d.Seconds())
}

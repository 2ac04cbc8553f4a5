// Package judge compares what agents show during an injected fault with what is true of that fault.
package judge

import (
	"fmt"
	"regexp"
	"slices"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// Judge compares the answers of agents during a fault with its expectation. From the moment at which an agent names the
// cause, none of its answers may have a wrong line. The answers of the observer also have to show the reason and the
// changes at some time, and then the right first step.
type Judge struct {
	expect   Expectation
	observer string
	knownIDs []string

	namedBy   []string
	latest    *diagnosis.Cause
	explained *diagnosis.Cause
	mistakes  []mistake
}

// New returns a Judge. observer is the node whose terminal is read. knownIDs are those of the causes and problems that
// were reported before the fault.
func New(expect Expectation, observer string, knownIDs []string) *Judge {
	return &Judge{expect: expect, observer: observer, knownIDs: knownIDs}
}

// NamedBy returns the nodes that have named the cause first.
func (j *Judge) NamedBy() []string { return j.namedBy }

// Latest returns the cause as the observer has last named it, or nil.
func (j *Judge) Latest() *diagnosis.Cause { return j.latest }

// Explained returns the cause as the observer has last shown it with the reason and the changes, or nil.
func (j *Judge) Explained() *diagnosis.Cause { return j.explained }

// mistake is something wrong, in the first answer that had it.
type mistake struct {
	text   string
	answer string // whose, and when
}

// maxMistakes limits the output, since the lines of a log may all differ.
const maxMistakes = 20

// Add judges an answer. It reports whether that has changed the verdict.
func (j *Judge) Add(s *diagnosis.Status) (isNews bool) {
	if j.expect.isBeingCutOff(s) {
		return false
	}
	isNamed := j.expect.IsFirstOf(s.Causes)
	if !slices.Contains(j.namedBy, s.Node) {
		if !isNamed {
			return false
		}
		j.namedBy = append(j.namedBy, s.Node)
		isNews = true
	}
	wrong := j.findWrongLines(s)
	switch {
	case j.expect.Intermittent && len(s.Causes) == 0:
	case !isNamed:
		wrong = append(wrong, "the cause is no longer the first")
	case s.Node == j.observer:
		j.latest = new(s.Causes[0])
		if j.expect.isExplained(*j.latest) {
			isNews = isNews || j.explained == nil
			j.explained = j.latest
			wrong = append(wrong, j.findWrongAdvice(j.latest)...)
		}
	}
	for _, text := range wrong {
		isNews = j.note(text, s) || isNews
	}
	return isNews
}

// findWrongLines leaves out what was reported before the fault, which may be recovering from the previous one.
func (j *Judge) findWrongLines(s *diagnosis.Status) (wrong []string) {
	for _, cause := range s.Causes {
		switch {
		case j.expect.isCause(cause):
			wrong = append(wrong, j.findWrongEvidence(&cause.Group)...)
			if matches(j.expect.Never, wordsOf(cause)) {
				wrong = append(wrong, "wrong words: "+wordsOf(cause))
			}
		case slices.Contains(j.knownIDs, cause.ID):
		case j.expect.Allows(cause):
			wrong = append(wrong, j.findWrongEvidence(&cause.Group)...)
		default:
			wrong = append(wrong, fmt.Sprintf("another cause: %s (%s)", cause.Text, cause.ID))
		}
	}
	for _, group := range s.Unexplained {
		hasRestarted := group.Check == "pods" && group.Status == health.Warning // which agents report late, and for minutes
		isLeftOver := slices.Contains(j.knownIDs, group.ID) || group.Followed != "" || hasRestarted
		if !isLeftOver {
			wrong = append(wrong, j.findWrongEvidence(&group)...)
		}
	}
	return wrong
}

func (j *Judge) findWrongEvidence(g *diagnosis.Group) (wrong []string) {
	for _, line := range g.Evidence() {
		if !j.expect.allowsLine(line) {
			wrong = append(wrong, fmt.Sprintf("an unrelated line below %s: %s", g.ID, line))
		}
	}
	for _, change := range g.Hints.Changes { // an earlier fault may have changed the same file there
		if j.expect.Node != "" && !slices.Contains(change.Nodes, j.expect.Node) {
			wrong = append(wrong, fmt.Sprintf("a change on another node below %s: %s", g.ID, change.Title()))
		}
	}
	return wrong
}

func (j *Judge) findWrongAdvice(cause *diagnosis.Cause) (wrong []string) {
	if j.expect.Critical && cause.Severity != health.Critical {
		wrong = append(wrong, "the cause is not critical")
	}
	if want := j.expect.Step; !want.IsFirstOf(cause.Next) {
		got := cause.Next[:min(1, len(cause.Next))]
		wrong = append(wrong, fmt.Sprintf("a wrong step 1: got %+v, want one of %q with %s", got, want.Does, want.Has))
	}
	return wrong
}

// numbers matches what differs between two answers with the same mistake: times, ports and the ends of names.
var numbers = regexp.MustCompile(`\d+`)

// note keeps a mistake if it is new.
func (j *Judge) note(text string, s *diagnosis.Status) (isNew bool) {
	isSame := func(m mistake) bool {
		return numbers.ReplaceAllString(m.text, "") == numbers.ReplaceAllString(text, "")
	}
	if len(j.mistakes) == maxMistakes || slices.ContainsFunc(j.mistakes, isSame) {
		return false
	}
	j.mistakes = append(j.mistakes, mistake{text: text, answer: s.Node + " at " + s.Clock(s.Time)})
	return true
}

// Verdict returns all that is wrong or missing. screen is the terminal of the observer.
func (j *Judge) Verdict(screen string) (all []string) {
	for _, m := range j.mistakes {
		all = append(all, m.text+"; seen on "+m.answer)
	}
	switch {
	case !j.expect.HasCause():
	case j.latest == nil:
		all = append(all, fmt.Sprintf("the cause was never the first: want %s on node %q", j.expect.Cause, j.expect.Node))
	case j.explained == nil:
		if j.expect.FindReason(*j.latest) == "" {
			all = append(all, "the reason is missing: want "+j.expect.Reason)
		}
		for _, change := range j.expect.missingChanges(*j.latest) {
			all = append(all, "a change is missing: want "+change)
		}
		all = append(all, j.findWrongAdvice(j.latest)...)
	case !j.expect.isOnScreen(screen):
		all = append(all, "the terminal does not show the reason: want "+j.expect.Reason)
	}
	return all
}

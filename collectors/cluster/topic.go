package cluster

import (
	"context"
	"maps"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
	"github.com/grapevine-mesh/grapevine/internal/base/mask"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/fault"
)

const (
	// patience is how long something has to fail. Rollouts and autoscalers react within this time.
	patience = 30 * time.Second
	// holdTime is how long results that are OK stay while the API server cannot be asked. Problems stay until it can.
	holdTime = 45 * time.Second
	// handOverTime is how long problems stay after another agent has taken over, so that it can confirm them.
	handOverTime = 90 * time.Second
	// maxFindings limits the findings of one kind, and with them the requests for their reasons.
	maxFindings = 10
	// maxHeld limits the subjects of one topic that are remembered.
	maxHeld = 10 * maxFindings
)

// topic is a part of the check that succeeds or fails as a whole.
type topic struct {
	subject, name string
	ask           func(context.Context, *report) error

	answered  time.Time       // when ask last succeeded
	lastTurn  time.Time       // when this agent last had to ask
	isProblem map[string]bool // by the subjects that are still reported
}

// report remembers the subjects of one topic.
type report struct {
	*check.Report
	subjects map[string]*check.Subject
}

func (r *report) about(kind *check.Fault, subject, name string) *check.Subject {
	r.subjects[subject] = r.About(subject, name).Of(kind)
	return r.subjects[subject]
}

func (t *topic) check(ctx context.Context, r *check.Report) error {
	current := &report{Report: r, subjects: map[string]*check.Subject{}}
	err := t.ask(ctx, current)
	if err == nil || t.isProblem == nil {
		t.isProblem = map[string]bool{}
	}
	for name, subject := range current.subjects {
		if _, isHeld := t.isProblem[name]; isHeld || len(t.isProblem) < maxHeld {
			t.isProblem[name] = subject.HasFindings()
		}
	}
	if err != nil {
		t.fail(r, err)
		return err
	}
	r.About(t.subject, t.name)
	t.answered = r.Now()
	t.lastTurn = r.Now()
	return nil
}

// fail reports that the topic cannot be asked. That ends no problem.
func (t *topic) fail(r *check.Report, err error) {
	r.About(t.subject, t.name).Unknown("cannot be checked: %v", err).Blames(fault.APIServer).Blames(fault.Tokens)
	t.lastTurn = r.Now()
	if r.Now().Sub(t.answered) >= holdTime {
		t.keepOnlyProblems()
	}
	t.repeat(r)
}

// handOver is for the runs in which another agent asks.
func (t *topic) handOver(r *check.Report) {
	t.keepOnlyProblems()
	if r.Now().Sub(t.lastTurn) >= handOverTime {
		clear(t.isProblem)
	}
	t.repeat(r)
}

func (t *topic) keepOnlyProblems() {
	maps.DeleteFunc(t.isProblem, func(_ string, isProblem bool) bool { return !isProblem })
}

func (t *topic) repeat(r *check.Report) {
	for subject := range t.isProblem {
		r.Unchanged(subject)
	}
}

func (t *topic) hasProblems() bool {
	for _, isProblem := range t.isProblem {
		if isProblem {
			return true
		}
	}
	return false
}

// boilerplate is what events and controllers put before the reason why a pod is not created.
var boilerplate = lazy.MustCompile(`^(\(combined from similar events\): |Error creating: |Internal error occurred: |pods "[^"]*" is forbidden: )+`)

// quote masks and shortens a message of Kubernetes.
func quote(message string) string {
	return text.Shorten(mask.Secrets(text.Clip(boilerplate.ReplaceAllString(message, ""), 4096)), 245)
}

// firstFew returns at most maxFindings items.
func firstFew[T any](items []T) []T { return items[:min(len(items), maxFindings)] }

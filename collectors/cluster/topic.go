package cluster

import (
	"context"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/base/mask"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/fault"
)

const (
	// patience is how long something has to fail. Rollouts and autoscalers react within this time.
	patience = 30 * time.Second
	// holdTime is how long results stay while the API server cannot be asked, so that one slow response ends no incident.
	holdTime = 45 * time.Second
	// maxFindings limits the findings of one kind, and with them the requests for their reasons.
	maxFindings = 10
)

// topic is a part of the check that succeeds or fails as a whole.
type topic struct {
	subject, name string
	ask           func(context.Context, *report) error

	answered time.Time // when ask last succeeded
	subjects []string  // that it reported then
}

// report remembers the subjects of one topic.
type report struct {
	*check.Report
	subjects []string
}

func (r *report) about(kind *check.Fault, subject, name string) *check.Subject {
	r.subjects = append(r.subjects, subject)
	return r.About(subject, name).Of(kind)
}

func (t *topic) check(ctx context.Context, r *check.Report) error {
	current := &report{Report: r}
	err := t.ask(ctx, current)
	reportError(r.About(t.subject, t.name), err)
	switch {
	case err == nil:
		t.answered = r.Now()
		t.subjects = current.subjects
	case r.Now().Sub(t.answered) < holdTime:
		for _, subject := range t.subjects {
			r.Unchanged(subject)
		}
	}
	return err
}

func reportError(subject *check.Subject, err error) {
	if err != nil {
		subject.Unknown("cannot be checked: %v", err).Blames(fault.APIServer).Blames(fault.Tokens)
	}
}

// quote shortens a message of Kubernetes in the middle, because the reason of a nested error is at its end.
func quote(message string) string {
	const head, tail = 90, 150
	return text.ClipMiddle(mask.Secrets(text.Clip(message, 4096)), head, tail)
}

// firstFew returns at most maxFindings items.
func firstFew[T any](items []T) []T { return items[:min(len(items), maxFindings)] }

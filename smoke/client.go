package smoke

import (
	"context"
	"errors"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/base/wake"
)

// attemptTimeout is the limit of one attempt. It is longer than a second, after which TCP sends a
// lost packet again.
const attemptTimeout = 1500 * time.Millisecond

// maxProblemLength is in bytes. The kubelet keeps only 4,096 bytes of a termination message, and that
// has to be enough for the problems of all steps.
const maxProblemLength = 400

// runClient takes all steps of a task at the same time. It repeats each of them until it succeeds
// or the time is over, because the route to a new pod or its name may exist only a moment later.
func (t *Task) runClient(ctx context.Context) ClientReport {
	ctx, cancel := context.WithTimeout(ctx, t.timeLimit())
	defer cancel()
	findings := check.Map(t.Steps, func(step string) Finding { return t.runClientStep(ctx, step) })
	return ClientReport{Node: t.Node, Findings: findings}
}

func (t *Task) runClientStep(ctx context.Context, step string) Finding {
	try := t.clientCheck(step)
	if try == nil {
		return Finding{Step: step, Problem: "the image is older than this program, and does not have this step"}
	}
	timeout := attemptTimeout
	if step == StepPolicy {
		// This step expects no answer. On a busy node, an answer may just be late.
		timeout = t.timeLimit() / 3
	}
	began := time.Now()
	err := retry(ctx, timeout, try)
	finding := Finding{Step: step, Seconds: time.Since(began).Seconds()}
	if err != nil {
		finding.Problem = err.Error()[:min(len(err.Error()), maxProblemLength)]
		_, finding.Partial = errors.AsType[partialFailure](err)
	}
	return finding
}

// clientCheck returns the check of a step, and nil if this version does not have it.
func (t *Task) clientCheck(step string) func(context.Context) error {
	switch step {
	case StepTCP:
		return t.checkTCP
	case StepUDP:
		return t.checkUDP
	case StepService:
		return t.checkService
	case StepDNS:
		return t.checkDNS
	case StepAPI:
		return t.checkAPIServer
	case StepPolicy:
		return t.checkPolicy
	case StepVolume:
		return t.checkVolume
	}
	return nil
}

// partialFailure is the error of a check in which some requests have succeeded.
type partialFailure struct{ error }

// retry repeats a check until it succeeds or ctx ends. It returns the error of the last attempt
// that ctx has not interrupted.
func retry(ctx context.Context, timeout time.Duration, try func(context.Context) error) error {
	var lastErr error
	for {
		attemptCtx, cancel := context.WithTimeout(ctx, timeout)
		err := try(attemptCtx)
		cancel()
		isInterrupted := ctx.Err() != nil
		if err == nil && !isInterrupted {
			return nil
		}
		if lastErr == nil || !isInterrupted {
			lastErr = err
		}
		if !wake.Sleep(ctx, 100*time.Millisecond) {
			return lastErr
		}
	}
}

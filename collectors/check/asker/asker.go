// Package asker chooses the one agent that asks the API server about the whole cluster. Agents that have
// the rights for a job announce that as a fact, and a hash of their names selects one of those that are up.
// A Queue lets a few agents at a time ask about their own nodes.
package asker

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/cespare/xxhash/v2"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/kube"
)

const (
	maxFailures = 3               // runs in a row, after which another agent takes over
	errorPause  = 8 * time.Second // between reviews of the rights while the API server does not answer
	deniedPause = 5 * time.Minute // at most, between reviews while rights are missing
	// settleTime lets agents that start together learn of each other, so that they do not all ask.
	settleTime = 4 * time.Second
)

// Asker is this agent's part in the choice for one job. Only the runs of one check use it.
type Asker struct {
	API *kube.Client

	env    *check.Env
	job    string
	rights []Right

	reviewErr  error         // of the last review
	nextReview time.Time     // while this agent is no candidate
	since      time.Time     // when it became a candidate; zero: it is none
	pause      time.Duration // after the last denial
	failures   int
}

// Credentials selects those that are most likely to read the whole cluster: a configured kubeconfig, the
// service account in a pod, and otherwise those of an administrator.
func Credentials(kubeconfig string) kube.Options {
	return kube.Options{Kubeconfig: kubeconfig, ServiceAccount: kubeconfig == "" && kube.HasServiceAccount(), Admin: true}
}

// New connects to nothing. kubeconfig may be empty. The error wraps check.ErrAbsent if there are no credentials.
func New(env *check.Env, job, kubeconfig string, rights ...Right) (*Asker, error) {
	api, err := env.Kubernetes(Credentials(kubeconfig))
	if err != nil {
		return nil, err
	}
	return &Asker{API: api, env: env, job: job, rights: rights}, nil
}

// Turn returns a client if this agent asks in this run, and nil otherwise. Each run has to call it.
// The error is a check.Absent if this agent lacks rights: a run that returns it turns the check off.
// Any other error means that no agent can ask.
func (a *Asker) Turn(ctx context.Context, r *check.Report) (*kube.Client, error) {
	if a.since.IsZero() && !r.Now().Before(a.nextReview) {
		a.apply(ctx, r.Now())
	}
	others := Candidates(a.env, a.job)
	if a.since.IsZero() {
		if len(others) == 0 || errors.Is(a.reviewErr, check.ErrAbsent) {
			return nil, a.reviewErr
		}
		return nil, nil
	}
	r.Fact(health.CanAsk, a.job, "true")
	isNew := a.env.Members != nil && r.Now().Sub(a.since) < settleTime
	if isNew || !isFirst(a.env.Node, others) {
		return nil, nil
	}
	return a.API, nil
}

// Done takes the outcome of a turn. An agent that fails repeatedly is no candidate until its rights are confirmed again.
func (a *Asker) Done(r *check.Report, err error) {
	if err == nil {
		a.failures = 0
		return
	}
	a.failures++
	if a.failures >= maxFailures {
		a.failures = 0
		a.since = time.Time{}
		a.reviewErr = err
		a.nextReview = r.Now().Add(errorPause)
	}
}

// IsRejected reports whether this agent is no candidate because the API server does not accept its credentials.
func (a *Asker) IsRejected() bool { return apierrors.IsUnauthorized(a.reviewErr) }

// apply makes this agent a candidate if it has the rights.
func (a *Asker) apply(ctx context.Context, now time.Time) {
	a.reviewErr = review(ctx, a.API, a.rights)
	switch {
	case a.reviewErr == nil:
		a.since = now
	case errors.Is(a.reviewErr, check.ErrAbsent):
		// An API server that has just started denies everything for a moment.
		a.pause = min(max(2*a.pause, errorPause), deniedPause)
		a.nextReview = now.Add(a.pause)
	default:
		a.nextReview = now.Add(errorPause)
	}
}

// Candidates returns the other nodes that can do a job. Without an agent there are none.
func Candidates(env *check.Env, job string) []string {
	if env.Members == nil {
		return nil
	}
	return env.Members.Candidates(job)
}

// ClusterJob is the job of the agent that follows the objects of the whole cluster.
const ClusterJob = "cluster"

// Compare orders candidates: the first is chosen.
func Compare(a, b string) int { return cmp.Compare(xxhash.Sum64String(a), xxhash.Sum64String(b)) }

func isFirst(node string, others []string) bool {
	return !slices.ContainsFunc(others, func(other string) bool { return Compare(other, node) < 0 })
}

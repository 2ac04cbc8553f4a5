package smoke

import (
	"context"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/kubestatus"
)

// podCondition reports whether a pod has reached a state.
type podCondition func(*corev1.Pod) bool

// isScheduled reports whether the scheduler has assigned a pod to its node.
func isScheduled(p *corev1.Pod) bool { return p.Spec.NodeName != "" }

// isAccepted reports whether the kubelet has written anything about a pod.
func isAccepted(p *corev1.Pod) bool {
	return p.Status.StartTime != nil || len(p.Status.ContainerStatuses) > 0
}

// isRunning reports whether the container of a pod runs and can be reached.
func isRunning(p *corev1.Pod) bool {
	return smokeContainer(p).State.Running != nil && len(p.Status.PodIPs) > 0
}

func hasSucceeded(p *corev1.Pod) bool {
	end := smokeContainer(p).State.Terminated
	return end != nil && end.ExitCode == 0
}

// hasFailed reports whether a pod that is not in the expected state will never reach it.
func hasFailed(p *corev1.Pod) bool {
	state := smokeContainer(p).State
	lacksImage := state.Waiting != nil && kubestatus.IsPullFailure(state.Waiting.Reason)
	return p.Status.Phase == corev1.PodFailed || state.Terminated != nil || lacksImage
}

// smokeContainer returns the status of the container that the run has created: an admission
// webhook may have added others. It is empty before the kubelet has written one.
func smokeContainer(p *corev1.Pod) corev1.ContainerStatus {
	for i := range p.Status.ContainerStatuses {
		if p.Status.ContainerStatuses[i].Name == containerName {
			return p.Status.ContainerStatuses[i]
		}
	}
	return corev1.ContainerStatus{}
}

// podProgress is how far some pods are on the way to a state.
type podProgress struct {
	pending []*corev1.Pod // have not reached it
	removed []verdict     // one for each pod that someone else has removed
	failed  bool          // at least one pod will never reach it
}

func (r *run) checkProgress(names []string, reached podCondition) podProgress {
	var progress podProgress
	for _, name := range names {
		pod := r.pods[name]
		switch {
		case pod == nil || pod.DeletionTimestamp != nil:
			removed := verdictf(health.Unknown, "the pod %s/%s was removed by someone else", r.settings.Namespace, name)
			progress.removed = append(progress.removed, removed)
			progress.failed = true
		case !reached(pod):
			progress.pending = append(progress.pending, pod)
			progress.failed = progress.failed || hasFailed(pod)
		}
	}
	return progress
}

// waitForPods waits until all pods have reached a state, or until one of them has failed. Then it
// explains what has gone wrong.
func (r *run) waitForPods(ctx context.Context, names []string, reached podCondition) verdict {
	r.pollPods(ctx, func() bool {
		progress := r.checkProgress(names, reached)
		return progress.failed || len(progress.pending) == 0
	})
	if r.pods != nil && ctx.Err() == nil && r.checkProgress(names, reached).failed {
		r.waitForMoreFailures(ctx, names, reached)
	}
	if v := r.explainListError(); !v.passed() {
		return v
	}
	progress := r.checkProgress(names, reached)
	problems := progress.removed
	for _, pod := range progress.pending {
		// After a failure the others had no time to reach the state, which is no problem of theirs.
		if !progress.failed || hasFailed(pod) || ctx.Err() != nil {
			problems = append(problems, r.explainPod(ctx, pod))
		}
	}
	return joinVerdicts(problems)
}

// waitForMoreFailures gives the other pods a second to fail, too: the same problem often affects
// both nodes.
func (r *run) waitForMoreFailures(ctx context.Context, names []string, reached podCondition) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	r.pollPods(ctx, func() bool {
		isWaiting := func(pod *corev1.Pod) bool { return !hasFailed(pod) }
		return !slices.ContainsFunc(r.checkProgress(names, reached).pending, isWaiting)
	})
}

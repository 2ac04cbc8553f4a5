package podstart

import (
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

const (
	// refusalWindow is how long a refused pod counts. It remains in the API for weeks.
	refusalWindow = 2 * time.Minute
	// minRefusals is more than a race between scheduler and kubelet explains.
	minRefusals = 3
)

// lastAdmission returns when the kubelet last accepted a pod.
func lastAdmission(pods []*corev1.Pod) (last time.Time) {
	for _, pod := range pods {
		if started := pod.Status.StartTime; started != nil && started.After(last) && !isRefused(pod) {
			last = started.Time
		}
	}
	return last
}

// judgeIgnored reports pods without a status, unless the kubelet is working through a queue.
func judgeIgnored(node *check.Subject, ignored group, all []*corev1.Pod) {
	if len(ignored) == 0 || !lastAdmission(all).Before(ignored[0].since) {
		return
	}
	ignored.attribute(fault.PodStart)
	node.Critical("are ignored by the kubelet: it has reported no status of %v", ignored).Is(fault.PodsIgnored)
}

// judgeRefused reports a kubelet that refuses pods of several namespaces for the same reason, or fails while it admits
// one. An application may bypass the scheduler, or ask for something that is forbidden.
func judgeRefused(node *check.Subject, all group, pods []*corev1.Pod) {
	if len(all) == 0 || lastAdmission(pods).After(all[0].since) {
		return
	}
	byReason := map[string]group{}
	for _, p := range all {
		byReason[p.Status.Reason] = append(byReason[p.Status.Reason], p)
	}
	for _, reason := range slices.Sorted(maps.Keys(byReason)) {
		alike := byReason[reason]
		if status := refusalStatus(reason, alike); status != health.OK {
			alike.attribute(fault.PodStart)
			node.Find(status, "are refused by the kubelet: %s (%v)", Quote(reason+", "+alike[0].Status.Message), alike).Is(fault.PodsRefused)
		}
	}
}

func refusalStatus(reason string, pods group) health.Status {
	switch {
	case len(pods) < minRefusals:
		return health.OK
	case pods.count(namespaceOf) > 1:
		return health.Critical
	case reason != "UnexpectedAdmissionError":
		return health.OK
	case slices.ContainsFunc(pods, func(p *waitingPod) bool { return !ownAdmissionError.MatchString(p.Status.Message) }):
		return health.Critical
	}
	return health.Warning // the pods ask for too much, or the kubelet has lost count
}

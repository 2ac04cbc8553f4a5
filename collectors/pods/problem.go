package pods

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/collectors/pods/podstart"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/kubestatus"
)

// problem is what is wrong with a pod. Of several problems it is the one nearest to the cause.
type problem struct {
	reason string                              // one word, as in Kubernetes
	addTo  func(*check.Subject) *check.Finding // adds the finding to the verdict on the pod
}

// judgePod returns the state of a pod, and its problem if the state is bad. lastError is why it does not
// start, if that is known.
func judgePod(now time.Time, pod *corev1.Pod, lastError string, notReady check.Latency, restarts restartRule) (podState, *problem) {
	// A pod that has failed for good is not a problem: a new one replaces it, and the failed one
	// remains in the API for weeks.
	if kubestatus.HasFinished(pod) {
		return done, nil
	}
	for _, container := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
		if p := cmp.Or(findWaitingProblem(container, lastError), restarts.findProblem(now, pod, container)); p != nil {
			return bad, p.inContainer(pod, container)
		}
	}

	state := waiting
	since := pod.CreationTimestamp.Time
	message := ""
	if condition := kubestatus.PodCondition(pod, corev1.PodReady); condition.Type != "" {
		since = condition.LastTransitionTime.Time
		message = cmp.Or(lastError, describeCreation(pod), condition.Message)
		if condition.Status == corev1.ConditionTrue {
			state = ready
		}
	}

	if pod.DeletionTimestamp != nil {
		late := now.Sub(pod.DeletionTimestamp.Time) // the timestamp is the end of the grace period
		if notReady.Critical > 0 && late > notReady.Critical {
			return bad, &problem{"Terminating", func(s *check.Subject) *check.Finding {
				return s.Warning("has not terminated: it should have %s ago", text.Duration(late)).Breaks()
			}}
		}
		return state, nil
	}

	age := now.Sub(since)
	if state == waiting && notReady.Warning > 0 && age >= notReady.Warning {
		return bad, &problem{"NotReady", func(s *check.Subject) *check.Finding {
			finding := s.Took(age, notReady, "has not been ready for %[2]s: %[3]s", text.Duration(age), cmp.Or(podstart.Quote(message), "no reason is given"))
			if message == "" { // the kubelet gives one, and the controller of nodes that are not ready does not
				finding.Suspects(fault.Lease).Breaks()
			}
			return finding
		}}
	}
	return state, nil
}

// createReasons are those of a waiting container that has its image, and does not start by itself.
var createReasons = []string{"CreateContainerConfigError", "CreateContainerError", "RunContainerError", "PostStartHookError", "StartError"}

// findWaitingProblem returns why a container waits if it will not start without help.
func findWaitingProblem(container corev1.ContainerStatus, lastError string) *problem {
	status := container.State.Waiting
	if status == nil {
		return nil
	}
	failure := ""
	switch {
	case status.Reason == "CrashLoopBackOff":
		return &problem{status.Reason, func(s *check.Subject) *check.Finding {
			return s.Critical("crashes repeatedly: container %s, %s%s", container.Name, text.Plural(int(container.RestartCount), "restart"), describeLastExit(container)).Is(fault.Crashes)
		}}
	case kubestatus.IsPullFailure(status.Reason):
		failure = "cannot pull an image"
	case slices.Contains(createReasons, status.Reason):
		failure = "cannot start a container"
	default:
		return nil
	}
	return &problem{status.Reason, func(s *check.Subject) *check.Finding {
		return s.Critical("%s: container %s, %s, %s", failure, container.Name, status.Reason, podstart.Quote(cmp.Or(lastError, status.Message))).Is(fault.NeverRan)
	}}
}

// describeLastExit continues a sentence about a container. It is empty if the container has not exited yet.
func describeLastExit(container corev1.ContainerStatus) string {
	end := container.LastTerminationState.Terminated
	if end == nil {
		return ""
	}
	return fmt.Sprintf(", it last exited with code %d (%s)", end.ExitCode, text.Clip(end.Reason, 40))
}

// describeCreation is empty unless a container has not been created yet.
func describeCreation(pod *corev1.Pod) string {
	for _, container := range pod.Status.ContainerStatuses {
		if status := container.State.Waiting; status != nil && status.Reason == "ContainerCreating" {
			return "container " + container.Name + " is in ContainerCreating, and waits for a volume, the sandbox or its image"
		}
	}
	return ""
}

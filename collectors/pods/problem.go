package pods

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/text"
)

// problem is what is wrong with a pod. Of several problems it is the one nearest to the cause.
type problem struct {
	reason string               // one word, as in Kubernetes
	addTo  func(*check.Subject) // adds the finding to the verdict on the pod
}

// judgePod returns the state of a pod, and its problem if the state is bad.
func judgePod(now time.Time, pod *corev1.Pod, notReady check.Latency, restarts restartRule) (podState, *problem) {
	// A pod that has failed for good is not a problem: a new one replaces it, and the failed one
	// remains in the API for weeks.
	if pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed {
		return done, nil
	}
	for _, container := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
		if p := cmp.Or(findWaitingProblem(container), restarts.findProblem(now, pod, container)); p != nil {
			return bad, p
		}
	}

	state := waiting
	since := pod.CreationTimestamp.Time
	message := ""
	for _, condition := range pod.Status.Conditions {
		if condition.Type == corev1.PodReady {
			since = condition.LastTransitionTime.Time
			message = text.Clip(condition.Message, 160)
			if condition.Status == corev1.ConditionTrue {
				state = ready
			}
		}
	}

	if pod.DeletionTimestamp != nil {
		late := now.Sub(pod.DeletionTimestamp.Time) // the timestamp is the end of the grace period
		if notReady.Critical > 0 && late > notReady.Critical {
			return bad, &problem{"Terminating", func(s *check.Subject) {
				s.Warning("has not terminated: it should have %s ago", text.Duration(late)).Breaks()
			}}
		}
		return state, nil
	}

	age := now.Sub(since)
	if state == waiting && notReady.Warning > 0 && age >= notReady.Warning {
		return bad, &problem{"NotReady", func(s *check.Subject) {
			finding := s.Took(age, notReady, "has not been ready for %[2]s: %[3]s", text.Duration(age), cmp.Or(message, "no reason is given"))
			if message == "" { // the kubelet gives one, and the controller of nodes that are not ready does not
				finding.Blames(fault.Lease).Breaks()
			}
		}}
	}
	return state, nil
}

// Reasons of waiting containers that do not go away by themselves.
var (
	imageReasons  = []string{"ErrImagePull", "ImagePullBackOff", "ErrImageNeverPull", "InvalidImageName", "ImageInspectError", "RegistryUnavailable", "SignatureValidationFailed"}
	createReasons = []string{"CreateContainerConfigError", "CreateContainerError", "RunContainerError", "PostStartHookError", "StartError"}
)

// findWaitingProblem returns why a container waits if it will not start without help.
func findWaitingProblem(container corev1.ContainerStatus) *problem {
	status := container.State.Waiting
	if status == nil {
		return nil
	}
	failure := ""
	switch {
	case status.Reason == "CrashLoopBackOff":
		return &problem{status.Reason, func(s *check.Subject) {
			s.Critical("crashes repeatedly: container %s, %s%s", container.Name, describeRestarts(container), describeLastExit(container)).Is(fault.Crashes)
		}}
	case slices.Contains(imageReasons, status.Reason):
		failure = "cannot pull an image"
	case slices.Contains(createReasons, status.Reason):
		failure = "cannot start a container"
	default:
		return nil
	}
	return &problem{status.Reason, func(s *check.Subject) {
		s.Critical("%s: container %s, %s, %s", failure, container.Name, status.Reason, text.Clip(status.Message, 120)).Is(fault.NeverRan)
	}}
}

func describeRestarts(container corev1.ContainerStatus) string {
	if container.RestartCount == 1 {
		return "1 restart"
	}
	return fmt.Sprintf("%d restarts", container.RestartCount)
}

// describeLastExit continues a sentence about a container. It is empty if the container has not exited yet.
func describeLastExit(container corev1.ContainerStatus) string {
	end := container.LastTerminationState.Terminated
	if end == nil {
		return ""
	}
	return fmt.Sprintf(", it last exited with code %d (%s)", end.ExitCode, text.Clip(end.Reason, 40))
}

package pods

import (
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/node/lasterror"
)

// inContainer returns the problem with the names that its steps need, and with the termination message.
func (p *problem) inContainer(pod *corev1.Pod, container corev1.ContainerStatus) *problem {
	return &problem{p.reason, func(s *check.Subject) *check.Finding {
		finding := p.addTo(s).
			Fills(fault.ContainerBlank, container.Name).
			Fills(fault.ImageBlank, container.Image).
			Fills(fault.WorkloadBlank, workloadOf(pod))
		end := container.LastTerminationState.Terminated
		if end == nil || finding == nil || finding.Form != fault.Crashes {
			return finding
		}
		if line := lasterror.InTerminationMessage(container.Name, end.Message, end.FinishedAt.Time); line != nil {
			finding.Logged(*line)
		}
		return finding
	}}
}

// workloadOf returns what kubectl rollout calls the owner of a pod. It is empty for other pods, such as static ones.
func workloadOf(pod *corev1.Pod) string {
	owner := metav1.GetControllerOf(pod)
	if owner == nil {
		return ""
	}
	switch owner.Kind {
	case "DaemonSet", "StatefulSet":
		return strings.ToLower(owner.Kind) + "/" + owner.Name
	case "ReplicaSet":
		if hashAt := strings.LastIndex(owner.Name, "-"); hashAt > 0 {
			return "deployment/" + owner.Name[:hashAt]
		}
	}
	return ""
}

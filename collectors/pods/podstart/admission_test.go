package podstart

import (
	"fmt"
	"testing"

	corev1 "k8s.io/api/core/v1"
)

var admissionCases = cases{
	"device plugin": {"critical pod-start/refused", func(s *scene) {
		s.addRefused("UnexpectedAdmissionError")
	}},
	"several applications are refused": {"critical pod-start/refused", func(s *scene) {
		s.addRefused("OutOfcpu")
		s.pods[0].Namespace = "blog"
	}},
	"forbidden sysctl": {"", func(s *scene) {
		s.addRefused("SysctlForbidden")
	}},
	"old refusals": {"", func(s *scene) {
		s.addRefused("UnexpectedAdmissionError")
		s.now = s.now.Add(refusalWindow)
	}},
	"mirror pod without a status": {"", func(s *scene) {
		s.add("", isPending).Annotations = map[string]string{corev1.MirrorPodAnnotationKey: "a"}
	}},
	"shutdown and evictions": {"", func(s *scene) {
		s.addRefused("NodeShutdown")
		s.addRefused("Evicted")
		s.pods[0].Namespace = "blog"
		s.pods[minRefusals].Namespace = "blog"
	}},
	"failed pods that were admitted": {"", func(s *scene) {
		for _, namespace := range []string{"a", "b", "c"} {
			s.add("", `"phase": "Failed", "reason": "DeadlineExceeded"`).Namespace = namespace
		}
	}},
	"a pod is admitted after refusals": {"", func(s *scene) {
		s.addRefused("UnexpectedAdmissionError")
		s.add("", isAccepted).Status.StartTime.Time = s.now
	}},
	"one application, after restarts": {"", func(s *scene) {
		s.addRefused("OutOfcpu")
		for i, pod := range s.pods {
			own(pod, "ReplicaSet", fmt.Sprint("web-", i))
		}
	}},
	"two teams make different mistakes": {"", func(s *scene) {
		s.addRefused("SysctlForbidden")
		s.addRefused("NodeAffinity")
		for _, pod := range s.pods[minRefusals:] {
			pod.Namespace = "blog"
		}
	}},
	"a race with the scheduler": {"", func(s *scene) {
		s.addRefused("OutOfcpu")
		s.pods = s.pods[1:]
		s.pods[0].Namespace = "blog"
	}},
	"one application asks for more devices than there are": {"warning pod-start/refused", func(s *scene) {
		s.addRefused("UnexpectedAdmissionError")
		for _, pod := range s.pods {
			pod.Status.Message = "Pod was rejected: Allocate failed due to requested number of devices unavailable for example.com/gpu"
		}
	}},
}

func TestAdmission(t *testing.T) { admissionCases.run(t) }

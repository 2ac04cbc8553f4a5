package pods

import (
	"fmt"
	"maps"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

func TestCrashHasNamesAndTerminationMessage(t *testing.T) {
	container := corev1.ContainerStatus{Name: "dns", Image: "coredns:1"}
	container.State.Waiting = &corev1.ContainerStateWaiting{Reason: "CrashLoopBackOff"}
	container.LastTerminationState.Terminated = &corev1.ContainerStateTerminated{Message: "starting\npanic: token=abc\n\tmain.go:1"}
	pod := &corev1.Pod{Status: corev1.PodStatus{ContainerStatuses: []corev1.ContainerStatus{container}}}
	pod.OwnerReferences = []metav1.OwnerReference{{Kind: "ReplicaSet", Name: "core-dns-7db6d8ff4d", Controller: new(true)}}

	report := check.NewReport(time.Now)
	_, problem := judgePod(report.Now(), pod, "", check.Latency{}, restartRule{})
	problem.addTo(report.About("pod", "pod"))
	got := report.Close(true).Verdicts[0]
	want := fault.Names{fault.ContainerBlank: "dns", fault.ImageBlank: "coredns:1", fault.WorkloadBlank: "deployment/core-dns"}
	if !maps.Equal(got.Names, want) || got.Log == nil || got.Log.Text != "panic: token=***" {
		t.Errorf("names %v, line %v", got.Names, got.Log)
	}
}

func TestStaticPodIsSameAsItsComponent(t *testing.T) {
	for _, c := range []struct{ name, reason, want string }{
		{"kube-scheduler", "CrashLoopBackOff", "[scheduler]"},
		{"kube-scheduler", "ErrImagePull", "[]"},
		{"kube-vip", "CrashLoopBackOff", "[]"},
		{"coredns", "CrashLoopBackOff", "[]"},
	} {
		pod := newPod(ago(time.Hour), corev1.ConditionFalse, waitingContainer(c.reason, ""))
		pod.Name = c.name
		v := judge(t, []*corev1.Pod{pod}, now, nil, nil).Verdict("kube-system/" + c.name)
		if got := fmt.Sprint(v.SameAs); got != c.want || v.Status == health.OK {
			t.Errorf("%s in %s is the same as %s, want %s", c.name, c.reason, got, c.want)
		}
	}
}

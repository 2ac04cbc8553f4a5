package pods

import (
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

func TestSetupIsThatOfNewestSystemPod(t *testing.T) {
	c := &checker{settings: settings{Namespaces: []string{"kube-system"}}}
	newPod := func(namespace, image string, created int64, phase corev1.PodPhase) *corev1.Pod {
		pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, CreationTimestamp: metav1.Unix(created, 0)}}
		pod.OwnerReferences = []metav1.OwnerReference{{Kind: "ReplicaSet", Name: "coredns-7db6d8ff4d", Controller: new(true)}}
		pod.Spec.Containers = []corev1.Container{{Name: "coredns", Image: image, Command: []string{"/coredns", "--token=hunter2"}, Args: []string{"-phunter2", "--login", "hunter2"}}}
		pod.Status.Phase = phase
		return c.trimPod(c.trimPod(pod))
	}
	report := check.NewReport(time.Now)
	c.reportSetup(report, []*corev1.Pod{
		newPod("kube-system", "dns:2", 2, corev1.PodPending),
		newPod("kube-system", "dns:1", 1, corev1.PodRunning),
		newPod("kube-system", "dns:3", 3, corev1.PodFailed),
		newPod("shop", "dns:4", 4, corev1.PodRunning),
	})
	want := health.Facts{{Name: health.Setup, Subject: "command coredns", Value: "coredns --login --token"}, {Name: health.Setup, Subject: "image coredns", Value: "dns:2"}}
	if got := report.Close(true).Facts.Sorted(); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

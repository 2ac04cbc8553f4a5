package pods

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/addon"
)

func TestReportDNS(t *testing.T) {
	c := &checker{settings: settings{Namespaces: []string{"kube-system"}}}
	for name, test := range map[string]struct {
		change func(*corev1.Pod)
		want   string
	}{
		"ready":          {func(*corev1.Pod) {}, "true"},
		"not ready":      {func(p *corev1.Pod) { p.Status.Conditions[0].Status = corev1.ConditionFalse }, "false"},
		"being evicted":  {func(p *corev1.Pod) { p.DeletionTimestamp = new(metav1.Now()) }, "false"},
		"finished":       {func(p *corev1.Pod) { p.Status.Phase = corev1.PodFailed }, ""},
		"a cache":        {func(p *corev1.Pod) { p.Labels[addon.AppLabel] = "node-local-dns" }, ""},
		"an application": {func(p *corev1.Pod) { p.Namespace = "shop" }, ""},
	} {
		pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "kube-system", Labels: map[string]string{addon.AppLabel: "kube-dns"}}}
		pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}
		test.change(pod)
		report := check.NewReport(time.Now)
		c.reportDNS(report, []*corev1.Pod{c.trimPod(pod)})
		if got := report.Close(true).Facts.About("dns").Value; got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

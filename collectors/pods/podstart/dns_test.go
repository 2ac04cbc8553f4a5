package podstart

import (
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/fault"
)

func TestPodOfDNSWithoutSandboxBreaksDNS(t *testing.T) {
	for name, want := range map[string]bool{"coredns-5d78c9869d-x7k2p": true, "coredns-autoscaler-5d78c9869d-x7k2p": false} {
		pod := &waitingPod{Pod: &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "kube-system", Name: name}}}
		node := check.NewReport(time.Now).About("new pods", "new pods")
		finding := reportSandbox(node, fault.NoPodNetwork, "no network", group{pod})
		if got := slices.Contains(finding.Broken, fault.DNS); got != want {
			t.Errorf("%s breaks DNS: %t", name, got)
		}
	}
}

package pods

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/yaml"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/test/try"
)

func TestSeverityFollowsFromWhatAPodProvides(t *testing.T) {
	const (
		plugin    = `{volumes: [{hostPath: {path: /etc/cni/net.d/}}]}`
		netAdmin  = `containers: [{securityContext: {capabilities: {add: [NET_ADMIN]}}}]`
		onlyRules = `{hostNetwork: true, containers: [{args: [--run-router=false, --run-service-proxy=false]}], volumes: [{hostPath: {path: /etc/cni/net.d}}]}`
	)
	for _, test := range []struct{ pod, owner, spec, want string }{
		{"kube-system/etcd-n1", "Node/n1", "", "critical [etcd]"},
		{"kube-system/haproxy-n1", "Node/n1", "", "critical [apiserver]"},
		{"cilium/cilium-x7k2p", "DaemonSet/cilium", "", "critical [overlay]"},
		{"openshift-dns/dns-default-x7k2p", "DaemonSet/dns-default", "", "critical [dns]"},
		{"network/cilium-x7k2p", "DaemonSet/cilium", "{hostNetwork: true}", "critical [overlay]"},
		{"names/coredns-b7-x7k2p", "ReplicaSet/coredns-b7", "{priorityClassName: system-cluster-critical}", "critical [dns]"},

		{"kube-system/log-shipper-x7k2p", "DaemonSet/log-shipper", "{priorityClassName: system-node-critical, volumes: [{hostPath: {path: /var/log}}, {emptyDir: {}}]}", "warning [nothing]"},
		{"kube-system/kured-x7k2p", "DaemonSet/kured", "{hostNetwork: true, containers: [{securityContext: {privileged: true}}, {}]}", "warning [nothing]"},
		{"kube-system/vpn-x7k2p", "DaemonSet/vpn", "{" + netAdmin + "}", "warning [nothing]"},
		{"kube-system/metrics-server-b7-x7k2p", "ReplicaSet/metrics-server-b7", "", "warning [nothing]"},
		{"kube-system/kube-router-x7k2p", "DaemonSet/kube-router", onlyRules, "warning [nothing]"},
		{"kube-system/etcd-backup-n1", "Node/n1", "", "warning [nothing]"},
		{"kube-system/etcd-0", "StatefulSet/etcd", "", "warning [nothing]"},
		{"kube-system/coredns-x7k2p", "Job/coredns", "", "warning [nothing]"},
		{"kube-system/kube-proxy-mtrcs1-x7k2p", "DaemonSet/kube-proxy-mtrcs1", "", "warning [nothing]"},
		{"tigera-operator/tigera-operator-b7-x7k2p", "ReplicaSet/tigera-operator-b7", "{hostNetwork: true}", "warning [nothing]"},

		{"kube-system/kube-multus-ds-x7k2p", "DaemonSet/kube-multus-ds", plugin, "warning [pod-start]"},
		{"kube-system/acme-x7k2p", "DaemonSet/acme", plugin, "warning [overlay pod-start]"},
		{"kube-system/acme-x7k2p", "DaemonSet/acme", "{volumes: [{hostPath: {path: /opt/cni/bin}}]}", "warning [overlay pod-start]"},
		{"kube-system/acme-x7k2p", "DaemonSet/acme", "{hostNetwork: true, " + netAdmin + "}", "warning [overlay pod-start]"},
		{"kube-system/ebs-x7k2p", "DaemonSet/ebs", "{volumes: [{hostPath: {path: /var/lib/kubelet/plugins_registry/}}]}", "warning [pod-storage]"},

		{"kube-system/kube-vip-n1", "Node/n1", "", "warning [api-address load-balancer]"},
		{"metallb-system/speaker-x7k2p", "DaemonSet/speaker", "", "warning [load-balancer]"},
		{"network/lb-x7k2p", "DaemonSet/lb", "{containers: [{image: metallb/speaker}]}", "warning [load-balancer]"},
		{"shop/edge-b7-x7k2p", "ReplicaSet/edge-b7", "{containers: [{image: ingress-nginx/controller}]}", "warning [nothing]"},

		{"shop/speaker-x7k2p", "DaemonSet/speaker", "{hostNetwork: true}", "not judged"},
		{"shop/check-x7k2p", "Job/check", "{containers: [{image: ingress-nginx/controller}]}", "not judged"},
		{"shop/coredns-b7-x7k2p", "ReplicaSet/coredns-b7", "", "not judged"},
		{"ingress/haproxy-x7k2p", "DaemonSet/haproxy", "{hostNetwork: true}", "not judged"},
		{"logging/log-shipper-x7k2p", "DaemonSet/log-shipper", "{priorityClassName: system-node-critical}", "not judged"},
	} {
		for problem, container := range map[string]corev1.ContainerStatus{
			"crashes":      waitingContainer("CrashLoopBackOff", ""),
			"cannot pull":  waitingContainer("ImagePullBackOff", ""),
			"is not ready": waitingContainer("ContainerCreating", ""),
			"restarts":     restartedContainer(40, ago(time.Minute)),
		} {
			pod := newPod(ago(time.Hour), corev1.ConditionFalse, container)
			pod.Namespace, pod.Name, _ = strings.Cut(test.pod, "/")
			kind, owner, _ := strings.Cut(test.owner, "/")
			pod.OwnerReferences = []metav1.OwnerReference{{Kind: kind, Name: owner, Controller: new(true)}}
			try.Must(t, yaml.Unmarshal([]byte(test.spec), &pod.Spec))
			c := &checker{settings: *Check.Settings().(*settings), nodeName: "n1"}
			v := judge(t, []*corev1.Pod{c.trimPod(c.trimPod(pod))}, now, nil, nil).Verdict(test.pod)
			got := fmt.Sprint(v.Status, " ", v.Breaks)
			if v.Subject == "" {
				got = "not judged"
			}
			if got != test.want {
				t.Errorf("%s %s %s: got %s, want %s", test.pod, test.spec, problem, got, test.want)
			}
		}
	}
}

func TestOnlyTheLastReplicaIsCritical(t *testing.T) {
	replica := func(name string, ready corev1.ConditionStatus, containers ...corev1.ContainerStatus) *corev1.Pod {
		pod := newPod(ago(time.Hour), ready, containers...)
		pod.Namespace = "shop"
		pod.Name = name
		pod.OwnerReferences = []metav1.OwnerReference{{Kind: "ReplicaSet", Name: "edge-b7", Controller: new(true)}}
		pod.Spec.Containers = []corev1.Container{{Image: "ingress-nginx/controller"}}
		return pod
	}
	crashed := replica("crashed", corev1.ConditionFalse, waitingContainer("CrashLoopBackOff", ""))
	ready := []*corev1.Pod{replica("ready", corev1.ConditionTrue)}
	c := &checker{settings: *Check.Settings().(*settings), nodeName: "n1"}
	report := check.NewReport(time.Now)
	c.reportReplicas(report, append(ready, crashed))
	for name, test := range map[string]struct {
		here      []*corev1.Pod
		elsewhere health.Facts
		want      health.Status
	}{
		"no other is ready":       {nil, nil, health.Critical},
		"one is ready here":       {ready, nil, health.Warning},
		"one is ready elsewhere":  {nil, report.Close(true).Facts, health.Warning},
		"that of another team is": {nil, health.Facts{{Name: health.ReadyReplica, Subject: "blog/deployment/edge", Value: "true"}}, health.Critical},
		"a node has no agent":     {nil, health.Facts{{Name: health.NodesWithoutAgent, Value: "1"}}, health.Warning},
	} {
		c.facts = func(name health.FactName) map[string]health.Facts {
			return map[string]health.Facts{"n2": (&health.Snapshot{Facts: test.elsewhere}).FactsOf(name)}
		}
		run := checktest.Of(func(_ context.Context, r *check.Report) error {
			c.judgePods(r, append(test.here, crashed), r.Now(), nil)
			return nil
		}, time.Minute)
		if got := run.Run(t).Verdict("shop/crashed").Status; got != test.want {
			t.Errorf("%s: got %s, want %s", name, got, test.want)
		}
	}
}

func TestSettingsDecideAboutSystemPods(t *testing.T) {
	pod := newPod(ago(time.Hour), corev1.ConditionFalse, waitingContainer("CrashLoopBackOff", ""))
	pod.Spec.PriorityClassName = "system-cluster-critical"
	got := judge(t, []*corev1.Pod{pod}, now, nil, func(s *settings) { s.Namespaces = []string{"storage"} })
	if len(got.Verdicts) != 1 {
		t.Errorf("kube-system is not listed, but: %+v", got.Verdicts)
	}

	pod.Name = "acme"
	pod.Labels = map[string]string{"grapevine.io/system": ""}
	judge(t, []*corev1.Pod{pod}, now, nil, nil).Expect("kube-system/acme", health.Critical, "crashes repeatedly")
}

package podstart

import (
	"errors"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/fault"
)

var sandboxCases = cases{
	"missing plugin": {"critical pod-start/no-network: new pods on node n1 get no network: " + noPlugin, func(s *scene) {
		s.addMounted("", time.Minute)
		s.event(sandboxFailed, noPlugin)
	}},
	"missing state of the plugin": {"critical pod-start/no-plugin-state: new pods on node n1 get no network", func(s *scene) {
		s.addMounted("", time.Minute)
		s.event(sandboxFailed, "failed to setup network for sandbox: open /run/flannel/subnet.env: no such file or directory")
	}},
	"no right to read events": {"critical pod-start/no-sandbox", func(s *scene) {
		s.addMounted(needsSecret, time.Minute)
	}},
	"only pods on the host network start": {"critical pod-start/no-sandbox", func(s *scene) {
		s.addMounted("", time.Minute)
		s.add(`"hostNetwork": true`, isAccepted)
		s.sandboxes["p1"] = s.now
	}},
	"full subnet": {"critical pod-start/no-addresses", func(s *scene) {
		s.addMounted("", time.Minute)
		s.event(sandboxFailed, "failed to assign an IP address to container")
	}},
	"leaked addresses": {"critical pod-start/no-addresses", func(s *scene) {
		s.addMounted("", time.Minute)
		s.reserve("10.0.0.")
	}},
	"addresses of an earlier subnet": {"critical pod-start/no-sandbox", func(s *scene) {
		s.addMounted("", time.Minute)
		s.reserve("10.0.1.")
	}},
	"a pod that needs no address": {"critical pod-start/no-sandbox", func(s *scene) {
		s.addMounted(`"hostNetwork": true`, time.Minute)
		s.reserve("10.0.0.")
	}},
	"a pod gets the only free address": {"critical pod-start/no-addresses", func(s *scene) {
		s.addMounted("", time.Minute)
		s.event(sandboxFailed, "range is full")
		s.sandboxes[s.add("", isAccepted).Name] = s.now
	}},
	"no cgroup": {"critical pod-start/unprepared", func(s *scene) {
		s.add("", isCreated)
		s.event(cgroupFailed, "no")
	}},
	"network is not ready": {"critical pod-start/no-network", func(s *scene) {
		s.add("", isCreated)
		s.event(networkNotReady, "no")
	}},
	"event from before the wait": {"critical pod-start/no-sandbox", func(s *scene) {
		s.event(sandboxFailed, noPlugin)
		s.now = s.now.Add(time.Hour)
		s.addMounted("", time.Minute)
	}},
	"only volumes that every pod can mount": {"critical pod-start/no-sandbox", func(s *scene) {
		for _, namespace := range []string{"shop", "blog"} {
			s.add(`"volumes": [{"emptyDir": {}}, {"downwardAPI": {}}, {"name": "kube-api-access-x", "projected": {}}]`, isCreated).Namespace = namespace
		}
	}},
	"usual limits and IDs": {"critical pod-start/no-sandbox", func(s *scene) {
		s.addMounted(`"securityContext": {"runAsUser": 1, "runAsGroup": 1}`, time.Minute)
	}},
	"special pods of several namespaces": {"critical pod-start/no-sandbox", func(s *scene) {
		s.addMounted(`"runtimeClassName": "x"`, time.Minute)
		s.addMounted(`"runtimeClassName": "x"`, time.Minute).Namespace = "blog"
	}},
	"node has long been ready": {"critical pod-start/no-sandbox", func(s *scene) {
		s.addMounted("", time.Minute)
		s.nodeReady("True", s.Patience)
	}},
	"node has just become not ready": {"critical pod-start/no-sandbox", func(s *scene) {
		s.addMounted("", time.Minute)
		s.nodeReady("False", time.Second)
	}},
	"boot is over": {"critical pod-start/no-sandbox", func(s *scene) {
		s.addMounted("", time.Minute)
		s.write("/proc/uptime", "180 20")
	}},
	"no runtime for two pods": {"unknown", func(s *scene) {
		s.addMounted("", time.Minute)
		s.addMounted("", time.Minute)
		s.runtimeErr = errors.New("refused")
	}},
	"no runtime for hours, and one pod": {"unknown", func(s *scene) {
		s.addMounted("", time.Minute)
		s.runtimeErr = errors.New("refused")
		s.now = s.now.Add(3 * time.Hour)
	}},
	"no token": {"critical pod-start/unprepared", func(s *scene) {
		s.add("", isCreated)
		s.event(mountFailed, "failed to fetch token")
	}},
	"no runtime": {"unknown", func(s *scene) {
		s.addMounted("", time.Minute)
		s.runtimeErr = errors.New("refused")
	}},
	"hours without any evidence": {"warning pod-start", func(s *scene) {
		s.add("", isCreated)
		s.add("", isCreated)
		s.runtimeErr = errors.New("refused")
		s.now = s.now.Add(3 * time.Hour)
	}},
	"missing Secret": {"", func(s *scene) {
		s.add(needsSecret, isCreated)
		s.add(needsSecret, isCreated)
	}},
	"missing ConfigMap": {"", func(s *scene) {
		s.add(`"volumes": [{"configMap": {}}]`, isCreated)
		s.event(mountFailed, `configmap "a" not found`)
	}},
	"Secret has just been created": {"", func(s *scene) {
		s.addMounted(needsSecret, time.Second)
	}},
	"deleted service account": {"", func(s *scene) {
		s.add("", isCreated)
		s.event(mountFailed, `serviceaccounts "a" not found`)
	}},
	"large image, and pods behind it": {"", func(s *scene) {
		for range 5 {
			s.sandboxes[s.addMounted("", time.Minute).Name] = s.now.Add(-time.Minute)
		}
		s.now = s.now.Add(time.Hour)
	}},
	"job has just ended": {"", func(s *scene) {
		s.addMounted("", time.Minute)
		s.addMounted("", time.Minute)
		s.write("/var/log/pods/shop_p0_p0/c/0.log", "")
		s.write("/var/log/pods/shop_p1_p1/c/0.log", "")
	}},
	"long init container": {"", func(s *scene) {
		s.add("", isAccepted+`, "podIP": "10.0.0.2", "containerStatuses": [{"state": {"waiting": {"reason": "PodInitializing"}}}]`)
	}},
	"rollout on a busy node": {"", func(s *scene) {
		s.addMounted("", time.Minute)
		s.add("", isPending)
		s.sandboxes[s.add("", isAccepted).Name] = s.now
	}},
	"terminating pod": {"", func(s *scene) {
		s.addMounted("", time.Minute).DeletionTimestamp = &metav1.Time{}
	}},
	"wrong runtime class": {"", func(s *scene) {
		s.addMounted(`"runtimeClassName": "x"`, time.Minute)
		s.event(sandboxFailed, "no runtime is configured")
	}},
	"node has just become ready": {"", func(s *scene) {
		s.addMounted("", time.Minute)
		s.nodeReady("True", s.Patience-time.Second)
	}},
	"pod on the host network is overtaken": {"", func(s *scene) {
		s.addMounted(`"hostNetwork": true`, time.Minute)
		s.sandboxes[s.add(`"hostNetwork": true`, isAccepted).Name] = s.now
	}},
	"pods have ended": {"", func(s *scene) {
		s.addMounted("", time.Minute).Status.Phase = corev1.PodSucceeded
		s.addMounted("", time.Minute).Status.Phase = corev1.PodFailed
	}},
	"boot": {"", func(s *scene) {
		s.addMounted("", time.Minute)
		s.write("/proc/uptime", "100.5 20")
	}},
	"replicas without an error in their events": {"critical pod-start/no-sandbox", func(s *scene) {
		s.add("", isCreated)
		s.add("", isCreated)
		s.event("Scheduled", "")
	}},
	"replicas that may lack their service account": {"unknown pod-start", func(s *scene) {
		s.add("", isCreated)
		s.add("", isCreated)
	}},
	"more replicas without a service account than are asked about": {"", func(s *scene) {
		for range 3 * maxInquiries {
			own(s.add("", isCreated), "ReplicaSet", "web-1")
		}
		s.event(mountFailed, `failed to fetch token: serviceaccounts "a" not found`)
	}},
	"no token for a pod with a Secret": {"critical pod-start/unprepared", func(s *scene) {
		s.add(needsSecret, isCreated)
		s.event(mountFailed, `volume "kube-api-access-x" : failed to sync configmap cache`)
	}},
	"no space for an emptyDir": {"critical pod-start/unprepared", func(s *scene) {
		s.add(`"volumes": [{"emptyDir": {}}]`, isCreated)
		s.event(mountFailed, `volume "tmp" : no space left on device`)
	}},
	"wrong container in a volume of the downward API": {"", func(s *scene) {
		s.add(`"volumes": [{"downwardAPI": {}}]`, isCreated)
		s.event(mountFailed, `volume "info" : container ap not found`)
	}},
	"one namespace lacks the CA certificate": {"", func(s *scene) {
		s.add("", isCreated)
		s.event(mountFailed, `volume "kube-api-access-x" : configmap "kube-root-ca.crt" not found`)
	}},
	"two namespaces lack the CA certificate": {"critical pod-start/unprepared", func(s *scene) {
		s.add("", isCreated)
		s.add("", isCreated).Namespace = "blog"
		s.event(mountFailed, `volume "kube-api-access-x" : configmap "kube-root-ca.crt" not found`)
	}},
	"port of the host is in use": {"", func(s *scene) {
		s.addMounted("", time.Minute)
		s.event(sandboxFailed, "cannot open hostport 80 for pod p0: bind: address already in use")
	}},
	"wrong bandwidth": {"", func(s *scene) {
		s.addMounted("", time.Minute).Annotations = map[string]string{"kubernetes.io/egress-bandwidth": "1"}
	}},
	"two teams make different mistakes": {"", func(s *scene) {
		s.add(`"runtimeClassName": "x"`, isCreated)
		s.add(`"hostUsers": false`, isCreated).Namespace = "blog"
		s.event(sandboxFailed, "no")
	}},
}

func TestSandbox(t *testing.T) { sandboxCases.run(t) }

// A mistake in such a pod makes its sandbox fail on a healthy node.
func TestSpecialSandboxes(t *testing.T) {
	for _, spec := range []string{
		`"securityContext": {"sysctls": [{"name": "a"}]}`,
		`"securityContext": {"seLinuxOptions": {}}`,
		`"securityContext": {"runAsGroup": 1}`,
		`"hostUsers": false`,
		`"setHostnameAsFQDN": true`,
		`"resourceClaims": [{"name": "gpu"}]`,
	} {
		t.Run(spec, func(t *testing.T) {
			s := newScene(t)
			s.addMounted(spec, time.Minute)
			s.expect("")
		})
	}
	var pod corev1.Pod
	for memory, want := range map[string]bool{"15Mi": true, "16Mi": false} {
		pod.Spec.Resources = &corev1.ResourceRequirements{Limits: corev1.ResourceList{corev1.ResourceMemory: resource.MustParse(memory)}}
		if got := peculiarityOf(&pod) != ordinary; got != want {
			t.Errorf("with a limit of %s: %v", memory, got)
		}
	}
	pod = corev1.Pod{ObjectMeta: metav1.ObjectMeta{Annotations: map[string]string{"k8s.v1.cni.cncf.io/networks": "a"}}}
	if peculiarityOf(&pod) == ordinary {
		t.Error("a pod that asks for a network is not special")
	}
}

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

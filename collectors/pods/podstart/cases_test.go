package podstart

import (
	"errors"
	"fmt"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

var faults = map[string]struct {
	want    string
	arrange func(*scene)
}{
	"missing plugin": {"critical pod-start/no-network: new pods on node n1 get no network: " + noPlugin, func(s *scene) {
		s.addMounted("", time.Minute)
		s.event(sandboxFailed, noPlugin)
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
		for range 2 {
			s.add(`"volumes": [{"emptyDir": {}}, {"downwardAPI": {}}, {"name": "kube-api-access-x", "projected": {}}]`, isCreated)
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
	"only the event has the error of a pull": {"critical registry", func(s *scene) {
		s.addPull("a", "")
		s.event("Failed", `Failed to pull image "a": 503 Service Unavailable`)
	}},
	"volume is not attached": {"critical pod-storage", func(s *scene) {
		s.addClaims(2)
		s.event(attachFailed, `volume "pv": no`)
	}},
	"block volume is not mapped": {"critical pod-storage", func(s *scene) {
		s.addClaims(2)
		s.event(mapFailed, `volume "pv": no`)
	}},
	"NFS server of a claim": {"critical pod-storage/: volumes of nas cannot", func(s *scene) {
		s.addClaims(1)
		s.objects["/persistentvolumes/"] = `{"spec": {"nfs": {"server": "nas"}}}`
		s.event(mountFailed, `volume "pv": Connection refused`)
	}},
	"iSCSI portal of a claim": {"critical pod-storage/: volumes of san cannot", func(s *scene) {
		s.addClaims(1)
		s.objects["/persistentvolumes/"] = `{"spec": {"iscsi": {"targetPortal": "san"}}}`
		s.event(mountFailed, `volume "pv": Connection refused`)
	}},
	"no right to read claims": {"critical pod-storage/: persistent volumes cannot", func(s *scene) {
		s.add(`"volumes": [{"name": "tmp", "ephemeral": {}}]`, isCreated)
		s.event(mountFailed, `volume "pv": Connection refused`)
	}},
	"the event names a missing driver": {"critical pod-storage/: volumes of other.example cannot", func(s *scene) {
		s.addClaims(1)
		s.event(mountFailed, `volume "pv": driver name other.example not found`)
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
	"device plugin": {"critical pod-start/refused", func(s *scene) {
		s.addRefused("UnexpectedAdmissionError")
	}},
	"several applications are refused": {"critical pod-start/refused", func(s *scene) {
		s.addRefused("OutOfcpu")
		s.pods[0].Namespace = "blog"
	}},
	"registry fails for two images": {"critical registry/: registry r.example does not", func(s *scene) {
		s.addPull("r.example/a", noAnswer)
		s.addPull("r.example/b", noAnswer)
	}},
	"registry that has worked": {"critical registry", func(s *scene) {
		s.addPull("r.example/a", noAnswer)
		s.add("", fmt.Sprintf(`"containerStatuses": [{"image": "r.example/b:1", "imageID": "r.example/b@sha256:%064d"}]`, 0))
	}},
	"expired login": {"critical registry", func(s *scene) {
		for _, name := range []string{"a", "b", "c"} {
			s.addPull(name, "401 Unauthorized").Namespace = name
		}
	}},
	"no space for images": {"critical pod-start/no-images", func(s *scene) {
		s.addPull("a", "no space left on device")
		s.addPull("b", "no space left on device")
	}},
	"driver is not registered": {"critical pod-storage/: volumes of csi.example cannot", func(s *scene) {
		s.addClaims(1)
		s.objects["/csinodes/"] = "{}"
	}},
	"storage server is down": {"critical pod-storage", func(s *scene) {
		s.addClaims(1)
		s.event(mountFailed, `volume "pv": Connection timed out`)
	}},
	"volumes without events": {"warning pod-storage", func(s *scene) {
		s.addClaims(2)
		s.now = s.now.Add(longestMount)
	}},
}

func TestFaults(t *testing.T) {
	for name, c := range faults {
		t.Run(name, func(t *testing.T) {
			s := newScene(t)
			c.arrange(s)
			s.expect(c.want)
		})
	}
}

var harmless = map[string]func(*scene){
	"wrong tags": func(s *scene) {
		s.addPull("a:x", "not found")
		s.addPull("b:x", "manifest unknown")
	},
	"wrong registry": func(s *scene) {
		s.addPull("typo.example/a", noAnswer)
		s.addPull("typo.example/a", noAnswer)
	},
	"missing pull secret": func(s *scene) {
		for _, name := range []string{"a", "b", "c"} {
			s.addPull(name, "401 Unauthorized")
		}
	},
	"missing Secret": func(s *scene) {
		s.add(needsSecret, isCreated)
		s.add(needsSecret, isCreated)
	},
	"missing ConfigMap": func(s *scene) {
		s.add(`"volumes": [{"configMap": {}}]`, isCreated)
		s.event(mountFailed, `configmap "a" not found`)
	},
	"Secret has just been created": func(s *scene) {
		s.addMounted(needsSecret, time.Second)
	},
	"deleted service account": func(s *scene) {
		s.add("", isCreated)
		s.event(mountFailed, `serviceaccounts "a" not found`)
	},
	"large image, and pods behind it": func(s *scene) {
		for range 5 {
			s.sandboxes[s.addMounted("", time.Minute).Name] = s.now.Add(-time.Minute)
		}
		s.now = s.now.Add(time.Hour)
	},
	"job has just ended": func(s *scene) {
		s.addMounted("", time.Minute)
		s.addMounted("", time.Minute)
		s.write("/var/log/pods/shop_p0_p0/c/0.log", "")
		s.write("/var/log/pods/shop_p1_p1/c/0.log", "")
	},
	"long init container": func(s *scene) {
		s.add("", isAccepted+`, "podIP": "10.0.0.2", "containerStatuses": [{"state": {"waiting": {"reason": "PodInitializing"}}}]`)
	},
	"rollout on a busy node": func(s *scene) {
		s.addMounted("", time.Minute)
		s.add("", isPending)
		s.sandboxes[s.add("", isAccepted).Name] = s.now
	},
	"rollout with volumes": func(s *scene) {
		s.addClaims(2)
		s.event(attachFailed, `Multi-Attach error for volume "pv"`)
	},
	"terminating pod": func(s *scene) {
		s.addMounted("", time.Minute).DeletionTimestamp = &metav1.Time{}
	},
	"one broken volume": func(s *scene) {
		s.addClaims(1)
		s.event(mountFailed, `volume "pv": wrong fs type`)
	},
	"wrong runtime class": func(s *scene) {
		s.addMounted(`"runtimeClassName": "x"`, time.Minute)
		s.event(sandboxFailed, "no runtime is configured")
	},
	"forbidden sysctl": func(s *scene) {
		s.addRefused("SysctlForbidden")
	},
	"old refusals": func(s *scene) {
		s.addRefused("UnexpectedAdmissionError")
		s.now = s.now.Add(refusalWindow)
	},
	"node has just become ready": func(s *scene) {
		s.addMounted("", time.Minute)
		s.nodeReady("True", s.Patience-time.Second)
	},
	"pod on the host network is overtaken": func(s *scene) {
		s.addMounted(`"hostNetwork": true`, time.Minute)
		s.sandboxes[s.add(`"hostNetwork": true`, isAccepted).Name] = s.now
	},
	"pods have ended": func(s *scene) {
		s.addMounted("", time.Minute).Status.Phase = corev1.PodSucceeded
		s.addMounted("", time.Minute).Status.Phase = corev1.PodFailed
	},
	"mirror pod without a status": func(s *scene) {
		s.add("", isPending).Annotations = map[string]string{corev1.MirrorPodAnnotationKey: "a"}
	},
	"shutdown and evictions": func(s *scene) {
		s.addRefused("NodeShutdown")
		s.addRefused("Evicted")
		s.pods[0].Namespace = "blog"
		s.pods[minRefusals].Namespace = "blog"
	},
	"failed pods that were admitted": func(s *scene) {
		for _, namespace := range []string{"a", "b", "c"} {
			s.add("", `"phase": "Failed", "reason": "DeadlineExceeded"`).Namespace = namespace
		}
	},
	"a pod is admitted after refusals": func(s *scene) {
		s.addRefused("UnexpectedAdmissionError")
		s.add("", isAccepted).Status.StartTime.Time = s.now
	},
	"images that were not loaded": func(s *scene) {
		s.addPull("localhost/a", noAnswer)
		s.addPull("localhost/b", noAnswer)
	},
	"the runtime cannot inspect images": func(s *scene) {
		findFailedPull(s.addPull("a", "dial unix: connection refused")).State.Waiting.Reason = "ImageInspectError"
		findFailedPull(s.addPull("b", "dial unix: connection refused")).State.Waiting.Reason = "ImageInspectError"
	},
	"an image of the registry was loaded from a file": func(s *scene) {
		s.addPull("r.example/a", noAnswer)
		s.add("", fmt.Sprintf(`"containerStatuses": [{"image": "r.example/b:1", "imageID": "r.example/import@sha256:%064d"}]`, 0))
	},
	"only another registry has worked": func(s *scene) {
		s.addPull("typo.example/a", noAnswer)
		s.add("", fmt.Sprintf(`"containerStatuses": [{"image": "r.example/b:1", "imageID": "r.example/b@sha256:%064d"}]`, 0))
	},
	"two teams lack a pull secret": func(s *scene) {
		s.addPull("a", "401 Unauthorized")
		s.addPull("b", "401 Unauthorized").Namespace = "blog"
	},
	"slow volumes of a registered driver": func(s *scene) {
		s.addClaims(2)
		s.objects["/csinodes/"] = `{"spec": {"drivers": [{"name": "csi.example"}]}}`
	},
	"slow volumes without a failure in their events": func(s *scene) {
		s.addClaims(2)
		s.event(attached, "")
		s.now = s.now.Add(longestMount)
	},
	"volumes beside a Secret or a ConfigMap, without events": func(s *scene) {
		s.addClaims(4)
		for i, source := range []corev1.VolumeSource{{Secret: &corev1.SecretVolumeSource{}}, {ConfigMap: &corev1.ConfigMapVolumeSource{}}} {
			for _, pod := range s.pods[2*i : 2*i+2] {
				pod.Spec.Volumes = append(pod.Spec.Volumes, corev1.Volume{VolumeSource: source})
			}
		}
		s.now = s.now.Add(longestMount)
	},
	"claims are not bound": func(s *scene) {
		s.addClaims(2)
		s.objects["/persistentvolumeclaims/"] = "{}"
		s.now = s.now.Add(longestMount)
	},
	"another volume fails": func(s *scene) {
		s.addClaims(2)
		s.event(mountFailed, `volume "other": Connection refused`)
	},
	"general timeout of volumes": func(s *scene) {
		s.addClaims(2)
		s.event(mountFailed, `Unable to attach or mount volumes: "pv"`)
	},
	"boot": func(s *scene) {
		s.addMounted("", time.Minute)
		s.write("/proc/uptime", "100.5 20")
	},
}

func TestNoFalseAlarms(t *testing.T) {
	for name, arrange := range harmless {
		t.Run(name, func(t *testing.T) {
			s := newScene(t)
			arrange(s)
			s.expect("")
		})
	}
}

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
		if got := hasSpecialSandbox(&pod); got != want {
			t.Errorf("with a limit of %s: %v", memory, got)
		}
	}
	pod = corev1.Pod{ObjectMeta: metav1.ObjectMeta{Annotations: map[string]string{"k8s.v1.cni.cncf.io/networks": "a"}}}
	if !hasSpecialSandbox(&pod) {
		t.Error("a pod that asks for a network is not special")
	}
}

// A server that one application names may be a mistake.
func TestInlineVolumes(t *testing.T) {
	for _, source := range []string{`"csi": {"driver": "a"}`, `"nfs": {"server": "a"}`, `"iscsi": {"targetPortal": "a"}`} {
		t.Run(source, func(t *testing.T) {
			s := newScene(t)
			s.event(mountFailed, `volume "data": Connection refused`)
			addReplicas := func(application string) {
				for range 2 {
					pod := s.add(`"volumes": [{"name": "data", `+source+`}]`, isCreated)
					pod.OwnerReferences = []metav1.OwnerReference{{Name: application, Controller: new(true)}}
				}
			}
			addReplicas("web")
			s.expect("")
			addReplicas("db")
			s.expect("critical pod-storage/: volumes of a cannot")
		})
	}
}

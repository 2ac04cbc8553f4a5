package podstart

import (
	"fmt"
	"os"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/grapevine-mesh/grapevine/test/try"
)

var storageCases = cases{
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
	"no right to read claims": {"warning pod-storage/: persistent volumes cannot", func(s *scene) {
		s.add(`"volumes": [{"name": "tmp", "ephemeral": {}}]`, isCreated)
		s.event(mountFailed, `volume "pv": Connection refused`)
	}},
	"the event names a missing driver": {"critical pod-storage/: volumes of other.example cannot", func(s *scene) {
		s.addClaims(1)
		s.event(mountFailed, `volume "pv": driver name other.example not found`)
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
	"rollout with volumes": {"", func(s *scene) {
		s.addClaims(2)
		s.event(attachFailed, `Multi-Attach error for volume "pv"`)
	}},
	"one broken volume": {"", func(s *scene) {
		s.addClaims(1)
		s.event(mountFailed, `volume "pv": wrong fs type`)
	}},
	"slow volumes of a registered driver": {"", func(s *scene) {
		s.addClaims(2)
		s.objects["/csinodes/"] = `{"spec": {"drivers": [{"name": "csi.example"}]}}`
	}},
	"slow volumes without a failure in their events": {"", func(s *scene) {
		s.addClaims(2)
		s.event(attached, "")
		s.now = s.now.Add(longestMount)
	}},
	"volumes beside a Secret or a ConfigMap, without events": {"unknown pod-storage", func(s *scene) {
		s.addClaims(4)
		for i, source := range []corev1.VolumeSource{{Secret: &corev1.SecretVolumeSource{}}, {ConfigMap: &corev1.ConfigMapVolumeSource{}}} {
			for _, pod := range s.pods[2*i : 2*i+2] {
				pod.Spec.Volumes = append(pod.Spec.Volumes, corev1.Volume{VolumeSource: source})
			}
		}
		s.now = s.now.Add(longestMount)
	}},
	"claims are not bound": {"", func(s *scene) {
		s.addClaims(2)
		s.objects["/persistentvolumeclaims/"] = "{}"
		s.now = s.now.Add(longestMount)
	}},
	"another volume fails": {"", func(s *scene) {
		s.addClaims(2)
		s.event(mountFailed, `volume "other": Connection refused`)
	}},
	"general timeout of volumes": {"", func(s *scene) {
		s.addClaims(2)
		s.event(mountFailed, `Unable to attach or mount volumes: "pv"`)
	}},
	"one new volume names a server that is down": {"warning pod-storage/: volumes of nsa cannot", func(s *scene) {
		s.addClaims(1)
		s.objects["/persistentvolumes/"] = s.newVolume("")
		s.event(mountFailed, `volume "pv": Connection timed out`)
	}},
	"a provisioner has named the server": {"critical pod-storage", func(s *scene) {
		s.addClaims(1)
		s.objects["/persistentvolumes/"] = s.newVolume("nfs.example")
		s.event(mountFailed, `volume "pv": Connection timed out`)
	}},
	"the server of a StatefulSet is down": {"critical pod-storage", func(s *scene) {
		s.addClaims(2)
		own(s.pods[0], "StatefulSet", "db")
		own(s.pods[1], "StatefulSet", "db")
		s.objects["/persistentvolumes/"] = s.newVolume("")
		s.event(mountFailed, `volume "pv": Connection timed out`)
	}},
	"two applications share a broken volume": {"", func(s *scene) {
		s.addClaims(2)
		s.pods[1].Spec.Volumes = s.pods[0].Spec.Volumes
		s.event(mountFailed, `volume "pv": wrong fs type`)
	}},
	"a slow attachment, without events": {"", func(s *scene) {
		s.addClaims(2)
		s.now = s.now.Add(usualMount - time.Minute)
	}},
	"events time out": {"unknown pod-storage", func(s *scene) {
		s.addClaims(1)
		s.objects["/events?"] = "no answer"
		s.now = s.now.Add(usualMount)
	}},
	"the driver registers, and the pod then waits for its own sandbox": {"", func(s *scene) {
		s.addClaims(1)
		s.pods[0].Spec.HostUsers = new(false)
		s.objects["/csinodes/"] = "{}"
		s.expect("critical pod-storage")
		try.Must(s.t, os.MkdirAll(s.Files.Path("/var/log/pods/shop_p0_p0"), 0o700))
		s.now = s.now.Add(time.Hour)
	}},
	"a second namespace behind many applications": {"critical pod-storage", func(s *scene) {
		for range 2 * maxInquiries {
			s.add(`"volumes": [{"name": "data", "nfs": {"server": "a"}}]`, isCreated)
		}
		s.pods[len(s.pods)-1].Namespace = "blog"
		s.event(mountFailed, `volume "data": no`)
	}},
	"a second application behind many replicas": {"critical pod-storage", func(s *scene) {
		s.addClaims(2 * maxInquiries)
		for _, pod := range s.pods[:len(s.pods)-1] {
			own(pod, "StatefulSet", "db")
		}
		s.event(mountFailed, `volume "pv": no`)
	}},
}

func TestStorage(t *testing.T) { storageCases.run(t) }

// newVolume returns a PersistentVolume that was created just before the pods.
func (s *scene) newVolume(provisioner string) string {
	const format = `{"metadata": {"creationTimestamp": %q, "annotations": {"pv.kubernetes.io/provisioned-by": %q}}, "spec": {"nfs": {"server": "nsa"}}}`
	return fmt.Sprintf(format, s.now.Add(-settledAge).Format(time.RFC3339), provisioner)
}

// Each pod has a claim of its own, as with a template of claims.
func TestMistakeOfOneApplication(t *testing.T) {
	for kind, owners := range map[string][]string{
		"ReplicaSet":  {"web-5d78c9869d", "web-7c9f6b4d55"},
		"Job":         {"backup-29000000", "backup-29000005"},
		"StatefulSet": {"db", "db"},
	} {
		t.Run(kind, func(t *testing.T) {
			s := newScene(t)
			s.event(mountFailed, `volume "pv": wrong fs type`)
			s.addClaims(2)
			own(s.pods[0], kind, owners[0])
			own(s.pods[1], kind, owners[1])
			s.expect("")
			own(s.pods[1], kind, "db-2")
			s.expect("critical pod-storage")
		})
	}
}

// A server that the pods of one team name may be a mistake.
func TestInlineVolumes(t *testing.T) {
	for _, source := range []string{`"csi": {"driver": "a"}`, `"nfs": {"server": "a"}`, `"iscsi": {"targetPortal": "a"}`} {
		t.Run(source, func(t *testing.T) {
			s := newScene(t)
			s.event(mountFailed, `volume "data": Connection refused`)
			spec := `"volumes": [{"name": "data", ` + source + `}]`
			own(s.add(spec, isCreated), "ReplicaSet", "web-1")
			own(s.add(spec, isCreated), "Job", "migrate")
			s.expect("")
			s.add(spec, isCreated).Namespace = "blog"
			s.expect("critical pod-storage/: volumes of a cannot")
		})
	}
}

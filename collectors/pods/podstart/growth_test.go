package podstart

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/grapevine-mesh/grapevine/internal/health"
)

// Each case gets more pods that are like one of its own. They are of old or new applications, namespaces, images and claims.
func TestMorePodsAreNeverMilder(t *testing.T) {
	for _, all := range []cases{admissionCases, sandboxCases, storageCases, registryCases} {
		for _, name := range slices.Sorted(maps.Keys(all)) {
			t.Run(name, func(t *testing.T) {
				for seed := range uint64(3) {
					s := newScene(t)
					all[name].arrange(s)
					growOutage(s, seed)
				}
			})
		}
	}
}

func growOutage(s *scene, seed uint64) {
	random := rand.New(rand.NewPCG(seed, 0))
	unused := s.Tracker
	before := s.statuses()
	models := slices.DeleteFunc(slices.Clone(s.pods), func(pod *corev1.Pod) bool { return stageOf(pod) == unhindered })
	if len(models) == 0 {
		return
	}
	for _, count := range []int{1, 1, maxInquiries, 5 * maxInquiries} {
		for range count {
			s.addSimilar(models[random.IntN(len(models))], random)
		}
		s.Tracker = unused // the larger outage has to show in the first run, too
		after := s.statuses()
		for subject, status := range before {
			if status.WorseThan(after[subject]) {
				s.t.Errorf("seed %d, %d pods: %s was %v, and is %v", seed, len(s.pods), subject, status, after[subject])
			}
		}
		before = after
	}
}

func (s *scene) statuses() map[string]health.Status {
	bySubject := map[string]health.Status{}
	for _, v := range s.judge().Verdicts {
		bySubject[v.Subject] = v.Status
	}
	return bySubject
}

func (s *scene) addSimilar(model *corev1.Pod, random *rand.Rand) {
	pod := s.add("", "")
	pod.Namespace = model.Namespace
	pod.OwnerReferences = model.OwnerReferences
	pod.Annotations = model.Annotations
	pod.DeletionTimestamp = model.DeletionTimestamp
	pod.CreationTimestamp = model.CreationTimestamp
	pod.Spec = *model.Spec.DeepCopy()
	pod.Status = *model.Status.DeepCopy()
	if random.IntN(4) == 0 {
		pod.Namespace = fmt.Sprint("team", random.IntN(3))
	}
	if random.IntN(2) == 0 {
		own(pod, "ReplicaSet", fmt.Sprint("app", random.IntN(3), "-", random.IntN(3)))
	}
	for i := range pod.Status.Conditions {
		since := &pod.Status.Conditions[i].LastTransitionTime
		since.Time = since.Add(-time.Duration(random.IntN(60)) * time.Second)
	}
	for _, volume := range pod.Spec.Volumes {
		if claim := volume.PersistentVolumeClaim; claim != nil {
			claim.ClaimName = fmt.Sprint("c", random.IntN(5))
		}
	}
	if container := findFailedPull(pod); container != nil {
		container.Image += fmt.Sprint(random.IntN(3))
	}
}

package cluster

import (
	"cmp"
	"context"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// workload is a Deployment or a DaemonSet.
type workload struct {
	Metadata struct {
		Namespace, Name, UID string
		Generation           int64
		DeletionTimestamp    *metav1.Time
	}
	Status struct {
		ObservedGeneration int64
		// Of a Deployment:
		AvailableReplicas int
		Conditions        []metav1.Condition
		// Of a DaemonSet:
		DesiredNumberScheduled, CurrentNumberScheduled int
	}
}

func (w *workload) String() string { return w.Metadata.Namespace + "/" + w.Metadata.Name }

// isUnseen reports whether the controller has not reacted to the last change of a Deployment, not even with an error.
func (w *workload) isUnseen() bool {
	hasFailed := findCondition(w.Status.Conditions, "Progressing").Status == metav1.ConditionFalse
	return w.Metadata.Generation > w.Status.ObservedGeneration && !hasFailed && w.Metadata.DeletionTimestamp == nil
}

// refusal returns why the pods of a Deployment are not created, or "".
func (w *workload) refusal() string {
	if failure := findCondition(w.Status.Conditions, "ReplicaFailure"); failure.Reason == "FailedCreate" {
		return failure.Message
	}
	return ""
}

func (w *workload) lacksPods() bool {
	return w.refusal() != "" || w.Status.CurrentNumberScheduled < w.Status.DesiredNumberScheduled
}

// checkCreation reports system workloads whose pods the API server refuses.
func (o *objects) checkCreation(ctx context.Context, r *report) error {
	for _, w := range check.AtMost(r.Report, maxFindings, "workloads that lack pods", o.findLacking(r.Now())) {
		refusal := w.refusal()
		if refusal == "" { // a DaemonSet has no condition for it
			var err error
			refusal, err = o.events.newest(ctx, o.api, r.Now(), w.Metadata.Namespace, w.Metadata.UID, "FailedCreate")
			if err != nil {
				return err
			}
		}
		if refusal == "" {
			continue
		}
		status := health.Critical
		if w.Status.AvailableReplicas > 0 {
			status = health.Warning
		}
		r.about(fault.CreationKind, w.String(), "pods of "+w.String()).Find(status, "cannot be created: %s", quote(refusal)).Is(fault.RefusedPods)
	}
	return nil
}

// findLacking returns the system workloads that have lacked pods for a while.
func (o *objects) findLacking(now time.Time) (lacking []workload) {
	since := map[string]time.Time{}
	for _, w := range slices.Concat(o.daemonSets.All(), o.deployments.All()) {
		if !o.isSystem(w.Metadata.Namespace) || !w.lacksPods() {
			continue
		}
		uid := w.Metadata.UID
		since[uid] = cmp.Or(o.lackingSince[uid], findCondition(w.Status.Conditions, "ReplicaFailure").LastTransitionTime.Time, now)
		if now.Sub(since[uid]) >= patience {
			lacking = append(lacking, w)
		}
	}
	o.lackingSince = since
	return lacking
}

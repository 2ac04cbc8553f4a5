package smoke

import (
	"context"
	"maps"
	"net/http"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/base/wake"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// cleanUpMargin is how long after its deadline a run may still remove objects. Then the cluster
// removes them.
const cleanUpMargin = 30 * time.Second

// cleanUp removes everything that the run has created, and waits until the nodes have reported
// that the pods have ended.
func (r *run) cleanUp(ctx context.Context) {
	began := time.Now()
	v := r.deleteOwnObjects(ctx)
	podsEnded := r.pollPods(ctx, func() bool { return len(r.pods) == 0 })
	if !podsEnded && v.passed() {
		v = r.judgeRemainingPods()
	}
	err := r.findLeftovers(ctx)
	if v.passed() {
		switch {
		case apierrors.IsForbidden(err):
			v = r.explainError("list what was created", err)
		case len(r.report.Leftovers) > 0:
			v = verdictf(health.Warning, "not everything was removed: %s", text.List(r.report.Leftovers, 5))
		}
	}
	r.recordStep(StepDelete, time.Since(began).Seconds(), v)
}

// createdResources returns the resources of which runs create objects, in the order of their
// removal.
func (s *Settings) createdResources() []resource {
	resources := []resource{podResource, serviceResource}
	if s.Steps.Policy {
		resources = append(resources, policyResource)
	}
	if s.Steps.Volume {
		resources = append(resources, claimResource)
	}
	return append(resources, jobResource)
}

// deleteOwnObjects deletes all objects that the run may have created, whether they exist or not:
// the response to a request that has created one may have been lost. It returns the first
// failure.
func (r *run) deleteOwnObjects(ctx context.Context) verdict {
	var first verdict
	for _, res := range r.settings.createdResources() {
		names := []string{r.objectName("")}
		if res == podResource {
			names = slices.Concat(r.podNames(roleClient), r.podNames(roleServer),
				[]string{r.objectName(roleProbe), r.objectName(roleWriter)})
		}
		for _, name := range names {
			err := r.deleteObject(ctx, res, name, metav1.DeleteOptions{})
			if err != nil && first.passed() {
				first = r.explainError("delete "+res.name, err)
			}
		}
	}
	return first
}

// deleteObject deletes an object, and in the background the objects that it owns. An object that
// does not exist is no error.
func (r *run) deleteObject(ctx context.Context, res resource, name string, o metav1.DeleteOptions) error {
	o.PropagationPolicy = new(metav1.DeletePropagationBackground)
	err := r.request(ctx, http.MethodDelete, res, name, o, nil)
	if apierrors.IsNotFound(err) {
		return nil
	}
	return err
}

// judgeRemainingPods says which nodes have not reported that their pods have ended.
func (r *run) judgeRemainingPods() verdict {
	if r.listErr != nil {
		return r.unlistedPods()
	}
	var verdicts []verdict
	for _, name := range slices.Sorted(maps.Keys(r.pods)) {
		node := targetNode(r.pods[name])
		verdicts = append(verdicts, verdictf(health.Critical, "%s has not reported that the pod %s has ended", node, name).onNodes(node))
	}
	return joinVerdicts(verdicts)
}

// object is an object that a run has created.
type object struct {
	metav1.ObjectMeta `json:"metadata"`
	resource          resource
}

// String returns the name as kubectl prints it, such as "pods/smoke-1-server-0".
func (o *object) String() string { return o.resource.name + "/" + o.Name }

// listRunObjects lists the objects of all runs.
func (r *run) listRunObjects(ctx context.Context) ([]object, error) {
	var objects []object
	for _, res := range r.settings.createdResources() {
		var list struct{ Items []object }
		if err := r.listObjects(ctx, res, runLabel, &list); err != nil {
			return nil, err
		}
		for _, o := range list.Items {
			o.resource = res
			objects = append(objects, o)
		}
	}
	return objects, nil
}

// isOverdue reports whether something happened so long ago that the run of that time is over or
// was killed. It compares times of the API server only.
func (r *run) isOverdue(t metav1.Time) bool {
	return r.ownerCreated.Sub(t.Time) >= r.settings.maxRunAge()
}

// maxRunAge is the age at which a run is over or was killed, and the cluster should have removed
// its objects.
func (s *Settings) maxRunAge() time.Duration { return s.Deadline + 2*cleanUpMargin }

// removeOldObjects removes the objects that earlier runs have left and the cluster has not removed.
// It returns those that cannot be removed.
func (r *run) removeOldObjects(ctx context.Context) (stuck []string) {
	objects, err := r.listRunObjects(ctx)
	if err != nil {
		return nil // findLeftovers reports it at the end of the run
	}
	for _, o := range objects {
		if o.Labels[runLabel] == r.id || !r.isOverdue(o.CreationTimestamp) {
			continue
		}
		options := metav1.DeleteOptions{Preconditions: &metav1.Preconditions{UID: &o.UID}}
		wasDeleted := o.DeletionTimestamp != nil
		if wasDeleted {
			if !r.isOverdue(*o.DeletionTimestamp) {
				continue
			}
			// The node of the pod has not reported that the pod has ended. The pod has ended anyway,
			// because its program has a deadline.
			options.GracePeriodSeconds = new(int64(0))
		}
		err := r.deleteObject(ctx, o.resource, o.Name, options)
		awaitsFinalizers := wasDeleted && len(o.Finalizers) > 0
		if err != nil || awaitsFinalizers {
			stuck = append(stuck, o.String())
		} else {
			r.report.RemovedOld = append(r.report.RemovedOld, o.String())
		}
	}
	return stuck
}

// findLeftovers writes to the report what still exists of this run, and of earlier ones that are
// over. The cluster removes what belongs to the job of this run a moment after the job, so
// findLeftovers waits for that.
func (r *run) findLeftovers(ctx context.Context) error {
	ctx, cancel := explanationContext(ctx)
	defer cancel()
	for {
		objects, err := r.listRunObjects(ctx)
		if err != nil {
			return err
		}
		r.report.Leftovers = nil
		isRemoving := false
		for _, o := range objects {
			isOwn := o.Labels[runLabel] == r.id
			if isOwn && o.resource != podResource {
				isRemoving = true
			}
			if isOwn || r.isOverdue(o.CreationTimestamp) {
				r.report.Leftovers = append(r.report.Leftovers, o.String())
			}
		}
		if !isRemoving || !wake.Sleep(ctx, pollInterval) {
			return nil
		}
	}
}

package why

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/kube"
	"github.com/grapevine-mesh/grapevine/internal/kubestatus"
)

// failureMemory is how long a pod that has failed and was replaced still counts. It remains in the API for weeks.
const failureMemory = 10 * time.Minute

// workload is what the kinds that create pods have in common.
type workload struct {
	*metav1.ObjectMeta
	selector *metav1.LabelSelector
	wanted   int32  // pods
	observed int64  // the generation that its controller has seen
	refusal  string // why its pods cannot be created, if its status says so
}

func (q *inquiry) explainDeployment(ctx context.Context) error {
	d, err := read[appsv1.Deployment](ctx, q, "/apis/apps/v1", "deployments")
	if err != nil {
		return err
	}
	w := workload{ObjectMeta: &d.ObjectMeta, selector: d.Spec.Selector, wanted: *cmp.Or(d.Spec.Replicas, new(int32(1))), observed: d.Status.ObservedGeneration}
	for _, c := range d.Status.Conditions {
		if c.Type == appsv1.DeploymentReplicaFailure || c.Reason == "ReplicaSetCreateError" {
			w.refusal = c.Message
		}
	}
	if d.Spec.Paused && d.Status.UpdatedReplicas < w.wanted {
		q.addOwn(ofApplication("is paused, so its rollout does not continue"))
	}
	q.explainWorkload(ctx, w)
	return nil
}

func (q *inquiry) explainStatefulSet(ctx context.Context) error {
	s, err := read[appsv1.StatefulSet](ctx, q, "/apis/apps/v1", "statefulsets")
	if err == nil {
		wanted := *cmp.Or(s.Spec.Replicas, new(int32(1)))
		q.explainWorkload(ctx, workload{ObjectMeta: &s.ObjectMeta, selector: s.Spec.Selector, wanted: wanted, observed: s.Status.ObservedGeneration})
	}
	return err
}

func (q *inquiry) explainDaemonSet(ctx context.Context) error {
	d, err := read[appsv1.DaemonSet](ctx, q, "/apis/apps/v1", "daemonsets")
	if err == nil {
		wanted := d.Status.DesiredNumberScheduled
		q.explainWorkload(ctx, workload{ObjectMeta: &d.ObjectMeta, selector: d.Spec.Selector, wanted: wanted, observed: d.Status.ObservedGeneration})
	}
	return err
}

// podsOf leaves out the pods of others that have the same labels.
func (q *inquiry) podsOf(ctx context.Context, w workload) (pods []*corev1.Pod, isComplete bool) {
	labels := metav1.FormatLabelSelector(w.selector)
	pods, isComplete = list(ctx, q.reader, "pods", kube.List[corev1.Pod, *corev1.Pod]{Path: q.path("/api/v1", "pods"), Labels: labels})
	return slices.DeleteFunc(pods, func(pod *corev1.Pod) bool {
		owner := cmp.Or(metav1.GetControllerOf(pod), &metav1.OwnerReference{})
		isOfReplicaSet := q.Kind == "deployment" && owner.Name == w.Name+"-"+pod.Labels[appsv1.DefaultDeploymentUniqueLabelKey]
		return owner.UID != w.UID && !isOfReplicaSet
	}), isComplete
}

// currentPods leaves out the pods that have been replaced. wanted is how many have to be ready.
func (q *inquiry) currentPods(pods []*corev1.Pod, wanted int) []*corev1.Pod {
	hasEnough := count(pods, func(pod *corev1.Pod) bool { return isActive(pod) && isPodReady(pod) }) >= wanted
	return slices.DeleteFunc(slices.Clone(pods), func(pod *corev1.Pod) bool {
		hasJustFailed := pod.Status.Phase == corev1.PodFailed && q.now.Sub(pod.CreationTimestamp.Time) < failureMemory
		isStuck := pod.DeletionTimestamp != nil && q.isOverdue(pod)
		mayMatter := hasJustFailed || isStuck
		return !isActive(pod) && (hasEnough || !mayMatter)
	})
}

func isActive(pod *corev1.Pod) bool {
	return pod.DeletionTimestamp == nil && !kubestatus.HasFinished(pod)
}

func count(pods []*corev1.Pod, counts func(*corev1.Pod) bool) (n int) {
	for _, pod := range pods {
		if counts(pod) {
			n++
		}
	}
	return n
}

func (q *inquiry) explainWorkload(ctx context.Context, w workload) {
	pods, isComplete := q.podsOf(ctx, w)
	q.explainPods(ctx, q.currentPods(pods, int(w.wanted)))
	if !isComplete {
		q.summary = "not all of its pods were looked at"
	}
	lacksPods := isComplete && count(pods, isActive) < int(w.wanted)
	if w.refusal == "" && lacksPods && q.Kind != "deployment" {
		w.refusal = q.findRefusal(ctx, w)
	}
	isReplacing := slices.ContainsFunc(pods, func(pod *corev1.Pod) bool { return pod.DeletionTimestamp != nil })
	switch {
	case w.observed < w.Generation && w.refusal == "":
		q.addOwn(q.awaitsController("has not been handled by its controller"))
	case w.refusal != "":
		q.addOwn(q.explainRefusal(ctx, w.refusal))
	case w.wanted == 0 && q.Kind == "daemonset":
		q.addOwn(ofApplication("has no pods: no node matches its nodeSelector, affinity and tolerations"))
	case w.wanted == 0:
		q.addOwn(ofApplication("is scaled to 0 replicas"))
	case !lacksPods, q.hasFailure(): // a StatefulSet waits for each pod before it creates the next
	case isReplacing:
		q.addOwn(unexplained("is replacing pods"))
	default:
		q.addOwn(q.awaitsController(fmt.Sprintf("lacks %d of %s", int(w.wanted)-count(pods, isActive), text.Plural(int(w.wanted), "pod"))))
	}
}

func (q *inquiry) explainJob(ctx context.Context) error {
	job, err := read[batchv1.Job](ctx, q, "/apis/batch/v1", "jobs")
	if err != nil {
		return err
	}
	conditions := map[batchv1.JobConditionType]batchv1.JobCondition{}
	for _, c := range job.Status.Conditions {
		if c.Status == corev1.ConditionTrue {
			conditions[c.Type] = c
		}
	}
	if _, isComplete := conditions[batchv1.JobComplete]; isComplete {
		q.summary = "it has completed"
		return nil
	}
	if *cmp.Or(job.Spec.Suspend, new(false)) {
		q.addOwn(ofApplication("is suspended"))
		return nil
	}
	w := workload{ObjectMeta: &job.ObjectMeta, selector: job.Spec.Selector}
	pods, isComplete := q.podsOf(ctx, w)
	q.explainPods(ctx, pods)
	q.summary = "it is running"
	failure, hasFailed := conditions[batchv1.JobFailed]
	switch {
	case hasFailed:
		q.working = 0
		if !q.hasFailure() {
			q.addOwn(unexplained("has failed, and no pod shows why").with("Status", failure.Message))
		}
	case !isComplete:
		q.summary = "not all of its pods were looked at"
	case count(pods, isActive) == 0:
		if refusal := q.findRefusal(ctx, w); refusal != "" {
			q.addOwn(q.explainRefusal(ctx, refusal))
		} else if !q.hasFailure() {
			q.addOwn(q.awaitsController("has no running pod"))
		}
	}
	return nil
}

// awaitsController is for what the controller manager should have done.
func (q *inquiry) awaitsController(what string) *reason {
	return unexplained(what).blame(q.agents.find(anyNode, fault.ControllerManager))
}

// findRefusal returns why the last pod of a workload could not be created, or "".
func (q *inquiry) findRefusal(ctx context.Context, w workload) string {
	if e := q.lastEvent(ctx, w.UID, "FailedCreate", "SuccessfulCreate"); e.Reason == "FailedCreate" {
		return e.Message
	}
	return ""
}

// explainRefusal tells a rule that is applied as intended from a failure of what applies it.
func (q *inquiry) explainRefusal(ctx context.Context, message string) *reason {
	const cannot = "cannot create pods"
	r := unexplained(cannot)
	webhook := between(message, `failed calling webhook "`, `"`)
	quota := between(message, "exceeded quota: ", ",")
	account := between(message, `serviceaccount "`, `" not found`)
	switch {
	case webhook != "":
		r = ofCluster(cannot + ": the admission webhook " + webhook + " fails").blame(q.agents.findSubject(anyNode, fault.Admission, webhook))
	case quota != "":
		r = q.explainQuota(ctx, quota)
	case account == "default":
		r = q.awaitsController(cannot + ": the namespace has no service account default")
	case account != "":
		r = ofApplication(cannot + ": the service account " + account + " does not exist")
	case strings.Contains(message, "status unknown for quota"):
		r = q.awaitsController(cannot + ": the use of a quota is not known")
	case containsAny(message, "is forbidden: User"): // the controller itself lacks a right
		r.side = Cluster
	case containsAny(message, "is forbidden: ", "denied the request", "denied request", "is invalid: "):
		r = ofApplication(cannot + ": the API server refuses them")
	}
	return r.with("Refusal", message)
}

// explainQuota compares the pods that a quota counts with those that exist.
func (q *inquiry) explainQuota(ctx context.Context, name string) *reason {
	full := ofApplication("cannot create pods: they would exceed the quota " + name)
	var quota corev1.ResourceQuota
	if !q.record("quotas", q.api.Get(ctx, q.path("/api/v1", "resourcequotas")+"/"+url.PathEscape(name), &quota)) {
		return full
	}
	used := quota.Status.Used.Pods().Value()
	if used == 0 || used < quota.Status.Hard.Pods().Value() {
		return full
	}
	pods, isComplete := list(ctx, q.reader, "pods", kube.List[corev1.Pod, *corev1.Pod]{Path: q.path("/api/v1", "pods")})
	// The count lags a little behind pods that are deleted.
	if !isComplete || used <= 2*int64(len(pods))+10 {
		return full
	}
	return ofCluster(fmt.Sprintf("cannot create pods: the quota %s counts %d pods, but the namespace has %d", name, used, len(pods))).
		blame(q.agents.find(anyNode, fault.ControllerManager))
}

// between returns "" unless s has both parts.
func between(s, before, after string) string {
	_, rest, _ := strings.Cut(s, before)
	if inside, _, hasEnd := strings.Cut(rest, after); hasEnd {
		return inside
	}
	return ""
}

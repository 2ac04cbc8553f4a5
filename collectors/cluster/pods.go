package cluster

import (
	"cmp"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/grapevine-mesh/grapevine/internal/addon"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/kubestatus"
)

// waitingPod is what the check keeps of a pod without a node.
type waitingPod struct {
	namespace, name, uid string
	workload             string // that owns it; its own name if there is none
	isUnseen             bool   // the scheduler has not looked at it; then the fields below are empty

	since       time.Time
	reason      string // of the scheduler
	lack        lack
	size        size
	tolerated   []string // keys of taints; the empty key stands for all
	isSelective bool     // it asks for particular nodes
	program     *addon.Addon
}

// summarizePod leaves out pods that are meant to wait.
func summarizePod(pod *corev1.Pod) (waitingPod, bool) {
	spec := &pod.Spec
	summary := waitingPod{namespace: pod.Namespace, name: pod.Name, uid: string(pod.UID), workload: workloadOf(pod)}
	isHeldBack := len(spec.SchedulingGates) > 0 || len(spec.ResourceClaims) > 0
	if isHeldBack || spec.SchedulerName != corev1.DefaultSchedulerName || pod.DeletionTimestamp != nil {
		return summary, false
	}
	condition := kubestatus.PodCondition(pod, corev1.PodScheduled)
	if condition.Type == "" {
		summary.isUnseen = true
		// A pod also has no condition while the scheduler waits for its volume to be provisioned.
		return summary, !slices.ContainsFunc(spec.Volumes, hasClaim) && pod.Status.NominatedNodeName == ""
	}
	summary.since = condition.LastTransitionTime.Time
	reason, _, _ := strings.Cut(condition.Message, " preemption: ")
	summary.reason = text.Clip(strings.TrimSuffix(reason, " no new claims to deallocate,"), 250)
	for _, toleration := range spec.Tolerations {
		summary.tolerated = append(summary.tolerated, toleration.Key)
	}
	summary.isSelective = isSelective(spec)
	summary.lack = findLack(condition.Message)
	summary.size = sizeOfPod(pod)
	summary.program = programOf(summary.workload, pod.Labels, spec)
	isBatch := spec.RestartPolicy != corev1.RestartPolicyAlways
	isPlaceholder := spec.Priority != nil && *spec.Priority < 0
	isPreempting := pod.Status.NominatedNodeName != ""
	return summary, !isBatch && !isPlaceholder && !isPreempting
}

func hasClaim(v corev1.Volume) bool { return v.PersistentVolumeClaim != nil || v.Ephemeral != nil }

func workloadOf(pod *corev1.Pod) string {
	owner := metav1.GetControllerOf(pod)
	if owner == nil {
		return pod.Name
	}
	return strings.TrimSuffix(owner.Name, "-"+pod.Labels["pod-template-hash"])
}

// isSelective ignores what many charts ask for, and most nodes have: Linux, and an architecture.
func isSelective(spec *corev1.PodSpec) bool {
	isUsual := func(label string, values ...string) bool {
		isLinux := label == corev1.LabelOSStable && slices.Contains(values, "linux")
		return isLinux || label == corev1.LabelArchStable
	}
	for label, value := range spec.NodeSelector {
		if !isUsual(label, value) {
			return true
		}
	}
	affinity := cmp.Or(cmp.Or(spec.Affinity, &corev1.Affinity{}).NodeAffinity, &corev1.NodeAffinity{})
	required := cmp.Or(affinity.RequiredDuringSchedulingIgnoredDuringExecution, &corev1.NodeSelector{})
	return slices.ContainsFunc(required.NodeSelectorTerms, func(term corev1.NodeSelectorTerm) bool {
		return slices.ContainsFunc(slices.Concat(term.MatchExpressions, term.MatchFields), func(r corev1.NodeSelectorRequirement) bool {
			onlyExcludes := r.Operator == corev1.NodeSelectorOpNotIn || r.Operator == corev1.NodeSelectorOpDoesNotExist
			return !onlyExcludes && !isUsual(r.Key, r.Values...)
		})
	})
}

func (p waitingPod) String() string { return p.namespace + "/" + p.name }

func (p waitingPod) tolerates(taint corev1.Taint) bool {
	return slices.Contains(p.tolerated, taint.Key) || slices.Contains(p.tolerated, "")
}

func podsWhere(pods []waitingPod, isWanted func(waitingPod) bool) (wanted []waitingPod) {
	for _, pod := range pods {
		if isWanted(pod) {
			wanted = append(wanted, pod)
		}
	}
	return wanted
}

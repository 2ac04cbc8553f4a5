package cluster

import (
	"cmp"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/kubestatus"
)

// waitingPod is what the check keeps of a pod without a node.
type waitingPod struct {
	namespace, name, uid string
	isUnseen             bool // the scheduler has not looked at it; then the fields below are empty

	since       time.Time
	reason      string   // of the scheduler
	tolerated   []string // keys of taints; the empty key stands for all
	isSelective bool     // it asks for particular nodes
	isCritical  bool     // by its priority class
	deployment  string   // empty if it belongs to none
}

// summarizePod leaves out pods that are meant to wait.
func summarizePod(pod *corev1.Pod) (waitingPod, bool) {
	spec := &pod.Spec
	summary := waitingPod{namespace: pod.Namespace, name: pod.Name, uid: string(pod.UID)}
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
	summary.isCritical = strings.HasPrefix(spec.PriorityClassName, "system-")
	if owner := metav1.GetControllerOf(pod); owner != nil && owner.Kind == "ReplicaSet" {
		summary.deployment = strings.TrimSuffix(owner.Name, "-"+pod.Labels["pod-template-hash"])
	}
	isBatch := spec.RestartPolicy != corev1.RestartPolicyAlways
	isPlaceholder := spec.Priority != nil && *spec.Priority < 0
	isPreempting := pod.Status.NominatedNodeName != ""
	return summary, !isBatch && !isPlaceholder && !isPreempting
}

func hasClaim(v corev1.Volume) bool { return v.PersistentVolumeClaim != nil || v.Ephemeral != nil }

func isSelective(spec *corev1.PodSpec) bool {
	for label, value := range spec.NodeSelector {
		if label != corev1.LabelOSStable || value != "linux" {
			return true
		}
	}
	affinity := cmp.Or(spec.Affinity, &corev1.Affinity{})
	needsNodes := affinity.NodeAffinity != nil && affinity.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution != nil
	needsPods := affinity.PodAffinity != nil && len(affinity.PodAffinity.RequiredDuringSchedulingIgnoredDuringExecution) > 0
	avoidsPods := affinity.PodAntiAffinity != nil && len(affinity.PodAntiAffinity.RequiredDuringSchedulingIgnoredDuringExecution) > 0
	return needsNodes || needsPods || avoidsPods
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

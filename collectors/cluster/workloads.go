package cluster

import (
	"cmp"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/grapevine-mesh/grapevine/internal/addon"
	"github.com/grapevine-mesh/grapevine/internal/fault"
)

// workloadObject is a Deployment or a DaemonSet.
type workloadObject struct {
	Metadata struct {
		Namespace, Name, UID string
		Generation           int64
		DeletionTimestamp    *metav1.Time
	}
	Spec struct {
		Selector metav1.LabelSelector
		Template corev1.PodTemplateSpec
	}
	Status struct {
		ObservedGeneration int64
		// Of a Deployment:
		Replicas, AvailableReplicas int
		Conditions                  []metav1.Condition
		// Of a DaemonSet:
		DesiredNumberScheduled, CurrentNumberScheduled, NumberAvailable int
	}
}

// workload is what the check keeps of a Deployment or a DaemonSet.
type workload struct {
	namespace, name, uid string
	program              *addon.Addon
	tolerated            []string // keys of taints
	account              string   // the service account of its pods
	pods, available      int

	isUnseen bool // the controller has not reacted to its last change, not even with an error
	isNew    bool // the controller has never reacted to it

	// Of a Deployment:
	refusal      string // why its pods are not created; empty: they are
	refusedSince time.Time
	// Of a DaemonSet:
	missing  int    // pods
	selector string // of its pods
}

func summarizeWorkload(object *workloadObject) workload {
	metadata := &object.Metadata
	template := &object.Spec.Template
	status := &object.Status
	hasFailed := findCondition(status.Conditions, "Progressing").Status == metav1.ConditionFalse
	w := workload{
		namespace: metadata.Namespace,
		name:      metadata.Name,
		uid:       metadata.UID,
		program:   programOf(metadata.Name, template.Labels, &template.Spec),
		available: status.AvailableReplicas + status.NumberAvailable,
		account:   cmp.Or(template.Spec.ServiceAccountName, "default"),
		pods:      status.Replicas + status.CurrentNumberScheduled,
		isUnseen:  metadata.Generation > status.ObservedGeneration && !hasFailed && metadata.DeletionTimestamp == nil,
		isNew:     status.ObservedGeneration == 0,
		missing:   status.DesiredNumberScheduled - status.CurrentNumberScheduled,
	}
	for _, toleration := range template.Spec.Tolerations {
		w.tolerated = append(w.tolerated, toleration.Key)
	}
	if failure := findCondition(status.Conditions, "ReplicaFailure"); failure.Reason == "FailedCreate" {
		w.refusal = quote(failure.Message)
		w.refusedSince = failure.LastTransitionTime.Time
	}
	if w.missing > 0 {
		w.selector = metav1.FormatLabelSelector(&object.Spec.Selector)
	}
	return w
}

// programOf takes the labels and the specification of a pod.
func programOf(workload string, labels map[string]string, spec *corev1.PodSpec) *addon.Addon {
	pod := addon.Pod{Name: workload, Workload: workload, App: labels[addon.AppLabel]}
	for _, container := range spec.Containers {
		pod.Args = slices.Concat(pod.Args, container.Command, container.Args)
	}
	return addon.OfPod(pod)
}

func (w *workload) String() string { return w.namespace + "/" + w.name }

// keepWorkload leaves out the applications that say nothing about the cluster.
func (o *objects) keepWorkload(object *workloadObject) (workload, bool) {
	w := summarizeWorkload(object)
	mayBeSystem := slices.Contains(o.namespaces, w.namespace) || runsAnywhere(w.program)
	return w, mayBeSystem || w.isUnseen || len(w.tolerated) > 0
}

func (o *objects) workloads() []workload {
	return slices.Concat(o.daemonSets.All(), o.deployments.All())
}

// system tells the workloads of the cluster from applications.
type system struct {
	namespaces []string
	provided   map[addon.Function]bool // by available workloads in those namespaces
}

func (o *objects) newSystem() system {
	s := system{namespaces: o.namespaces, provided: map[addon.Function]bool{}}
	for _, w := range o.workloads() {
		if w.available > 0 && slices.Contains(s.namespaces, w.namespace) {
			s.provided[w.program.Provides] = true
		}
	}
	return s
}

// has reports whether a program in a namespace is a part of the system. The CoreDNS of a team is not, beside that of the cluster.
func (s system) has(namespace string, program *addon.Addon) bool {
	isOnlyProvider := runsAnywhere(program) && !s.provided[program.Provides]
	return isOnlyProvider || slices.Contains(s.namespaces, namespace)
}

// runsAnywhere reports whether the program may serve the cluster from any namespace. An etcd or an API server there is
// that of an application.
func runsAnywhere(program *addon.Addon) bool {
	return slices.Contains([]fault.Name{fault.Overlay, fault.Service, fault.DNS}, fault.BrokenBy(program))
}

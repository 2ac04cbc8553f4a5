package main

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/grapevine-mesh/grapevine/internal/kubestatus"
)

const agentContainer = "agent"

// agent is a node that should run an agent, and its pod.
type agent struct {
	node      corev1.Node
	pod       corev1.Pod // empty if the node has none
	isCurrent bool       // the pod exists, and will not be replaced
}

// readAgents returns the state of the rollout.
func (r *release) readAgents(ctx context.Context) ([]agent, error) {
	daemonSet, err := get[appsv1.DaemonSet](ctx, r.cluster, r.appsPath("daemonsets/"+r.name), "")
	if err != nil {
		return nil, err
	}
	revisions, err := get[appsv1.ControllerRevisionList](ctx, r.cluster, r.appsPath("controllerrevisions"), r.selector())
	if err != nil {
		return nil, err
	}
	if daemonSet.Status.ObservedGeneration < daemonSet.Generation || len(revisions.Items) == 0 {
		return nil, fmt.Errorf("the controller manager has not processed the DaemonSet: see kubectl -n %s describe daemonset %s", r.namespace, r.name)
	}
	newest := slices.MaxFunc(revisions.Items, func(a, b appsv1.ControllerRevision) int { return cmp.Compare(a.Revision, b.Revision) })
	isManual := daemonSet.Spec.UpdateStrategy.Type == appsv1.OnDeleteDaemonSetStrategyType
	pods, err := r.podsByNode(ctx)
	if err != nil {
		return nil, err
	}
	nodes, err := r.cluster.nodes(ctx)
	var agents []agent
	for _, node := range selectNodes(nodes, daemonSet.Spec.Template.Spec) {
		pod, exists := pods[node.Name]
		isNewest := pod.Labels[appsv1.DefaultDaemonSetUniqueLabelKey] == newest.Labels[appsv1.DefaultDaemonSetUniqueLabelKey]
		stays := isNewest || isManual
		agents = append(agents, agent{node: node, pod: pod, isCurrent: exists && stays && pod.DeletionTimestamp == nil})
	}
	return agents, err
}

func (r *release) podsByNode(ctx context.Context) (map[string]corev1.Pod, error) {
	list, err := get[corev1.PodList](ctx, r.cluster, r.corePath("pods"), r.selector())
	pods := map[string]corev1.Pod{}
	for _, pod := range list.Items {
		pods[nodeOf(pod)] = pod
	}
	return pods, err
}

// nodeOf returns the node of a pod of a DaemonSet. Until the pod is scheduled, only its affinity names the node.
func nodeOf(pod corev1.Pod) string {
	affinity := cmp.Or(pod.Spec.Affinity, &corev1.Affinity{})
	nodeAffinity := cmp.Or(affinity.NodeAffinity, &corev1.NodeAffinity{})
	required := cmp.Or(nodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution, &corev1.NodeSelector{})
	for _, term := range required.NodeSelectorTerms {
		for _, field := range term.MatchFields {
			if len(field.Values) == 1 {
				return field.Values[0]
			}
		}
	}
	return pod.Spec.NodeName
}

func (a agent) container() corev1.ContainerStatus {
	for _, status := range a.pod.Status.ContainerStatuses {
		if status.Name == agentContainer {
			return status
		}
	}
	return corev1.ContainerStatus{}
}

func (a agent) isNodeDown() bool { return readiness(a.node) == corev1.ConditionUnknown }

func (a agent) isRunning() bool { return a.isCurrent && a.container().Ready && !a.isNodeDown() }

// failure says why the pod does not start. It is empty if it runs, or may only need time.
func (a agent) failure() string {
	container := a.container()
	if !a.isCurrent || container.Ready {
		return ""
	}
	if exit := cmp.Or(container.State.Terminated, container.LastTerminationState.Terminated); exit != nil {
		return fmt.Sprintf("it exits with code %d: %s", exit.ExitCode, cmp.Or(exit.Message, exit.Reason))
	}
	for _, condition := range a.pod.Status.Conditions {
		if condition.Reason == corev1.PodReasonUnschedulable {
			return condition.Message
		}
	}
	waiting := cmp.Or(container.State.Waiting, &corev1.ContainerStateWaiting{})
	switch {
	case waiting.Reason == kubestatus.NeverPull:
		return "the node does not have the image: run make deploy again"
	case kubestatus.IsDownloadFailure(waiting.Reason):
		return "the node cannot pull the image; a private registry needs imagePullSecrets in VALUES=FILE: " + waiting.Message
	}
	return waiting.Message
}

package main

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"
	"k8s.io/klog/v2"

	"github.com/grapevine-mesh/grapevine/internal/kubestatus"
)

func (c *cluster) nodes(ctx context.Context) ([]corev1.Node, error) {
	list, err := get[corev1.NodeList](ctx, c, "/api/v1/nodes", "")
	return list.Items, err
}

// readiness is ConditionUnknown if the kubelet does not report, and ConditionFalse if it reports a problem.
func readiness(node corev1.Node) corev1.ConditionStatus {
	return cmp.Or(kubestatus.ReadyCondition(&node).Status, corev1.ConditionUnknown)
}

func isReady(node corev1.Node) bool { return readiness(node) == corev1.ConditionTrue }

// nodesWithConditions returns the nodes that have conditions of an agent. One that was down could not remove them.
func nodesWithConditions(nodes []corev1.Node) (names []string) {
	for _, node := range nodes {
		for _, entry := range node.ManagedFields {
			isOfAgent := entry.Manager == "grapevine" && entry.FieldsV1 != nil
			if isOfAgent && bytes.Contains(entry.FieldsV1.Raw, []byte(`"k:{\"type\":`)) {
				names = append(names, node.Name)
				break
			}
		}
	}
	return names
}

// selectNodes returns the nodes on which a DaemonSet runs a pod.
func selectNodes(nodes []corev1.Node, pod corev1.PodSpec) []corev1.Node {
	affinity := nodeaffinity.GetRequiredNodeAffinity(&corev1.Pod{Spec: pod})
	keepsAway := func(taint corev1.Taint) bool { return !tolerates(pod, taint) }
	var selected []corev1.Node
	for _, node := range nodes {
		matches, _ := affinity.Match(&node) // an invalid term matches no node
		if matches && !slices.ContainsFunc(node.Spec.Taints, keepsAway) {
			selected = append(selected, node)
		}
	}
	return selected
}

func tolerates(pod corev1.PodSpec, taint corev1.Taint) bool {
	isToleratedByDaemonSets := strings.HasPrefix(taint.Key, "node.kubernetes.io/")
	if isToleratedByDaemonSets || taint.Effect == corev1.TaintEffectPreferNoSchedule {
		return true
	}
	return slices.ContainsFunc(pod.Tolerations, func(t corev1.Toleration) bool { return t.ToleratesTaint(klog.Background(), &taint, true) })
}

// isDown reports whether a node is not ready. A node that has just died stays ready for up to a minute, so isDown
// waits until that changes, or until the kubelet renews its lease.
func (c *cluster) isDown(ctx context.Context, name string) bool {
	var firstVersion string
	errAlive := errors.New("the node is alive")
	err := poll(ctx, 2*time.Minute, errAlive, func(ctx context.Context) (bool, error) {
		node, err := get[corev1.Node](ctx, c, "/api/v1/nodes/"+name, "")
		if err != nil {
			return false, err
		}
		if !isReady(node) {
			return true, nil
		}
		lease, err := get[coordinationv1.Lease](ctx, c, "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/"+name, "")
		if firstVersion == "" {
			firstVersion = lease.ResourceVersion
		}
		if lease.ResourceVersion != firstVersion {
			return false, errAlive
		}
		return false, err
	})
	return err == nil
}

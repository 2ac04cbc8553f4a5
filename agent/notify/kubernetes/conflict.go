package kubernetes

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/grapevine-mesh/grapevine/internal/kube"
)

// abandonedAfter is the age of a heartbeat at which the program that set a condition counts as removed. Such programs
// usually renew it every five minutes.
const abandonedAfter = 15 * time.Minute

// resolveConflicts deletes those of the wanted conditions that another program has abandoned, and returns the types
// that another program still sets. Applying with force is not enough: the other program would remain an owner, and the
// agent could never remove the condition.
func (a *api) resolveConflicts(ctx context.Context, node string, wanted []corev1.NodeCondition, now time.Time) (foreign []corev1.NodeConditionType, _ error) {
	var found corev1.Node
	if err := a.call(ctx, http.MethodGet, "/api/v1/nodes/"+node, nil, &found); err != nil {
		return nil, err
	}
	for _, c := range found.Status.Conditions {
		isWanted := slices.ContainsFunc(wanted, func(w corev1.NodeCondition) bool { return w.Type == c.Type })
		if !isWanted || isOnlyOurs(found.ManagedFields, c.Type) {
			continue
		}
		if min(now.Sub(c.LastHeartbeatTime.Time), now.Sub(c.LastTransitionTime.Time)) < abandonedAfter {
			foreign = append(foreign, c.Type)
		} else if err := a.deleteCondition(ctx, node, c.Type); err != nil {
			return nil, err
		}
	}
	slices.Sort(foreign)
	return foreign, nil
}

func isOnlyOurs(managed []metav1.ManagedFieldsEntry, condition corev1.NodeConditionType) bool {
	return slices.Equal(managersOf(managed, condition), []string{fieldManager})
}

func (a *api) deleteCondition(ctx context.Context, node string, condition corev1.NodeConditionType) error {
	patch := fmt.Appendf(nil, `{"status": {"conditions": [{"type": %q, "$patch": "delete"}]}}`, condition)
	return a.call(ctx, http.MethodPatch, "/api/v1/nodes/"+node+"/status", kube.StrategicMergePatch{RawMessage: patch}, nil)
}

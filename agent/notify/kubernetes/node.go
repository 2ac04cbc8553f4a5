package kubernetes

import (
	"context"
	"net/http"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// fieldManager is the name under which the API server remembers which conditions are ours.
const fieldManager = "grapevine"

// readConditions returns the conditions of a node that an agent has set. Another program may set conditions with
// the same names.
func (a *api) readConditions(ctx context.Context, node string) ([]corev1.NodeCondition, error) {
	var found corev1.Node
	// The API server has an object of this version in memory, and does not ask etcd.
	err := a.call(ctx, http.MethodGet, "/api/v1/nodes/"+node+"?resourceVersion=0", nil, &found)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(found.Status.Conditions, func(c corev1.NodeCondition) bool {
		return !slices.Contains(conditionTypes, c.Type) || !slices.Contains(managersOf(found.ManagedFields, c.Type), fieldManager)
	}), nil
}

// managersOf returns the programs that have set a condition, or a part of it.
func managersOf(managed []metav1.ManagedFieldsEntry, condition corev1.NodeConditionType) (managers []string) {
	key := `"k:{\"type\":\"` + string(condition) + `\"}"`
	for _, m := range managed {
		if m.FieldsV1 != nil && strings.Contains(string(m.FieldsV1.Raw), key) {
			managers = append(managers, m.Manager)
		}
	}
	return managers
}

// appliedNode is a Node with nothing but the conditions that are ours.
type appliedNode struct {
	metav1.TypeMeta `json:",inline"`
	Metadata        struct {
		Name string `json:"name"`
	} `json:"metadata"`
	Status struct {
		Conditions []corev1.NodeCondition `json:"conditions,omitempty"`
	} `json:"status"`
}

// applyConditions replaces the conditions that agents have set. It removes those that are not in the list.
func (a *api) applyConditions(ctx context.Context, node string, conditions []corev1.NodeCondition) error {
	applied := appliedNode{TypeMeta: metav1.TypeMeta{APIVersion: "v1", Kind: "Node"}}
	applied.Metadata.Name = node
	applied.Status.Conditions = conditions
	return a.call(ctx, http.MethodPatch, "/api/v1/nodes/"+node+"/status?fieldManager="+fieldManager, applied, nil)
}

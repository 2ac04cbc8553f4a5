package asker

import (
	"context"
	"fmt"
	"net/http"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/kube"
)

// Right is a verb for a resource in all namespaces, or for a path such as /metrics.
type Right struct {
	Verb     string `json:"verb"`
	Group    string `json:"group,omitempty"`
	Resource string `json:"resource,omitempty"`
	Path     string `json:"path,omitempty"`
}

func (r Right) String() string { return r.Verb + " " + r.Resource + r.Path }

// accessReview is a SelfSubjectAccessReview. Every user may create one, and it is not stored.
type accessReview struct {
	Spec struct {
		Resource Right `json:"resourceAttributes,omitzero"`
		Path     Right `json:"nonResourceAttributes,omitzero"`
	} `json:"spec"`
	Status struct {
		Allowed *bool `json:"allowed"` // nil: the server has not decided, and the requests themselves will show
	} `json:"status,omitzero"`
}

// review returns a check.Absent that names the missing rights, if there are any.
func review(ctx context.Context, api *kube.Client, rights []Right) error {
	var missing []string
	for _, right := range rights {
		var access accessReview
		if right.Path == "" {
			access.Spec.Resource = right
		} else {
			access.Spec.Path = right
		}
		err := api.Call(ctx, http.MethodPost, "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews", &access, &access)
		if apierrors.IsForbidden(err) || apierrors.IsNotFound(err) {
			return check.Absent("its credentials lack the right to create selfsubjectaccessreviews")
		}
		if err != nil {
			return fmt.Errorf("asking the API server for the agent's rights: %w", kube.Cause(err))
		}
		if allowed := access.Status.Allowed; allowed != nil && !*allowed {
			missing = append(missing, right.String())
		}
	}
	if len(missing) > 0 {
		return check.Absent("its credentials lack the rights to " + strings.Join(missing, ", "))
	}
	return nil
}

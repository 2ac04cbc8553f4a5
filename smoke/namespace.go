package smoke

import (
	"context"
	"net/http"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// prepareNamespace creates the namespace and its quota unless they exist. If this user may not
// read them, it assumes that they exist.
func (r *run) prepareNamespace(ctx context.Context) verdict {
	var namespace corev1.Namespace
	err := r.request(ctx, http.MethodGet, namespaceResource, r.settings.Namespace, nil, &namespace)
	switch {
	case apierrors.IsNotFound(err):
		if v := r.createObject(ctx, namespaceResource, namespaceObject(r.settings.Namespace), nil); !v.passed() {
			return v
		}
	case apierrors.IsForbidden(err):
		return verdict{}
	case err != nil:
		return r.explainError("get the namespace "+r.settings.Namespace, err)
	case namespace.DeletionTimestamp != nil:
		return explainTermination(&namespace)
	}
	return r.prepareQuota(ctx)
}

func (r *run) prepareQuota(ctx context.Context) verdict {
	quota := quotaObject()
	err := r.request(ctx, http.MethodGet, quotaResource, quota.Name, nil, nil)
	if apierrors.IsNotFound(err) {
		err = r.request(ctx, http.MethodPost, quotaResource, "", quota, nil)
	}
	if err != nil && !apierrors.IsForbidden(err) && !apierrors.IsAlreadyExists(err) {
		return r.explainError("create a ResourceQuota", err)
	}
	return verdict{}
}

// explainTermination says since when a namespace is being removed, and what delays that.
func explainTermination(namespace *corev1.Namespace) verdict {
	details := []string{"since " + text.Time(namespace.DeletionTimestamp.Time)}
	for _, c := range namespace.Status.Conditions {
		if c.Status == corev1.ConditionTrue {
			details = append(details, text.Clip(c.Message, 200))
		}
	}
	return verdictf(health.Unknown, "the namespace %s is being removed: %s", namespace.Name, strings.Join(details, "; "))
}

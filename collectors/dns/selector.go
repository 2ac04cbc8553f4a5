package dns

import (
	"context"
	"net/url"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/grapevine-mesh/grapevine/internal/addon"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
)

// findWrongSelector returns the selector of a Service that matches no pod, although pods of cluster DNS exist.
// Otherwise it returns "".
func (d *discovery) findWrongSelector(ctx context.Context, services []corev1.Service) string {
	i := slices.IndexFunc(services, func(s corev1.Service) bool { return len(s.Spec.Selector) > 0 })
	if i < 0 {
		return ""
	}
	selector := labels.Set(services[i].Spec.Selector).String()
	if selectsPods, err := d.hasPods(ctx, selector); selectsPods || err != nil {
		return ""
	}
	if podsExist, _ := d.hasPods(ctx, addon.DNSSelector); !podsExist {
		return ""
	}
	return text.Clip(selector, 120)
}

func (d *discovery) hasPods(ctx context.Context, selector string) (bool, error) {
	var pods struct{ Items []struct{} }
	err := d.api.Get(ctx, "/api/v1/namespaces/"+addon.DNSNamespace+"/pods?resourceVersion=0&labelSelector="+url.QueryEscape(selector), &pods)
	return len(pods.Items) > 0, err
}

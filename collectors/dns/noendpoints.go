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

// podState is what is read of a pod.
type podState struct {
	Metadata struct{ DeletionTimestamp string }
	Status   struct {
		ContainerStatuses []struct {
			Ready bool
			State struct{ Running *struct{} }
		}
	}
}

// runsUnready reports whether all containers run, and one of them is not ready.
func (p podState) runsUnready() bool {
	isReady := true
	for _, container := range p.Status.ContainerStatuses {
		if container.State.Running == nil {
			return false
		}
		isReady = isReady && container.Ready
	}
	return !isReady && p.Metadata.DeletionTimestamp == ""
}

// explainNoEndpoints finds out whether the pods of the Service run and are not ready, or its selector misses the pods.
func (d *discovery) explainNoEndpoints(ctx context.Context, services []corev1.Service) {
	i := slices.IndexFunc(services, func(s corev1.Service) bool { return len(s.Spec.Selector) > 0 })
	if i < 0 {
		return
	}
	selector := labels.Set(services[i].Spec.Selector).String()
	selected, err := d.listPods(ctx, selector)
	d.hasUnreadyPods = slices.ContainsFunc(selected, podState.runsUnready)
	if len(selected) > 0 || err != nil {
		return
	}
	if others, _ := d.listPods(ctx, addon.DNSSelector); len(others) > 0 {
		d.wrongSelector = text.Clip(selector, 120)
	}
}

func (d *discovery) listPods(ctx context.Context, selector string) ([]podState, error) {
	var pods struct{ Items []podState }
	err := d.api.Get(ctx, "/api/v1/namespaces/"+addon.DNSNamespace+"/pods?resourceVersion=0&labelSelector="+url.QueryEscape(selector), &pods)
	return pods.Items, err
}

package cluster

import (
	"context"
	"net/url"
	"slices"

	discoveryv1 "k8s.io/api/discovery/v1"
	"k8s.io/utils/ptr"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/kube"
)

// serviceReference names the Service of a webhook or of an aggregated API.
type serviceReference struct {
	Namespace, Name string
	Port            int
}

func (s serviceReference) String() string { return s.Namespace + "/" + s.Name }

// readEndpoints returns some endpoints of a Service, and whether they are known to be all.
func readEndpoints(ctx context.Context, api *kube.Client, service serviceReference) (endpoints []discoveryv1.Endpoint, areAll bool) {
	var list discoveryv1.EndpointSliceList
	path := "/apis/discovery.k8s.io/v1/namespaces/" + url.PathEscape(service.Namespace) +
		"/endpointslices?limit=4&labelSelector=kubernetes.io/service-name=" + url.QueryEscape(service.Name)
	if service.Name == "" || api.Get(ctx, path, &list) != nil {
		return nil, false
	}
	for _, slice := range list.Items {
		endpoints = append(endpoints, slice.Endpoints...)
	}
	return endpoints, len(list.Items) > 0 && list.Continue == ""
}

func hasNoReadyPod(ctx context.Context, api *kube.Client, service serviceReference) bool {
	endpoints, areAll := readEndpoints(ctx, api, service)
	return areAll && !slices.ContainsFunc(endpoints, func(e discoveryv1.Endpoint) bool { return ptr.Deref(e.Conditions.Ready, true) })
}

// blameBackends lets the faults of the nodes that run the pods of a Service explain a finding.
func blameBackends(ctx context.Context, api *kube.Client, finding *check.Finding, service serviceReference) {
	endpoints, _ := readEndpoints(ctx, api, service)
	for _, endpoint := range firstFew(endpoints) {
		if name := ptr.Deref(endpoint.NodeName, ""); name != "" {
			finding.Suspects(fault.Kubelet, name).Suspects(fault.Overlay, name)
		}
	}
}

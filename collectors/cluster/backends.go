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

// maxNamedPods leaves room for their nodes among the eight blames that other agents read of a result.
const maxNamedPods = 2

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

func isReady(e discoveryv1.Endpoint) bool { return ptr.Deref(e.Conditions.Ready, true) }

func hasNoReadyPod(ctx context.Context, api *kube.Client, service serviceReference) bool {
	endpoints, areAll := readEndpoints(ctx, api, service)
	return areAll && !slices.ContainsFunc(endpoints, isReady)
}

// suspectNodes lets the faults of the nodes that run the pods of a Service explain a finding.
func suspectNodes(finding *check.Finding, endpoints []discoveryv1.Endpoint) {
	for _, endpoint := range firstFew(endpoints) {
		if name := ptr.Deref(endpoint.NodeName, ""); name != "" {
			finding.Suspects(fault.Kubelet, name).Suspects(fault.Overlay, name)
		}
	}
}

// unreadyPods returns the names of the first pods of a Service, if none is ready. It leaves out those that terminate.
func unreadyPods(endpoints []discoveryv1.Endpoint) (names []string) {
	if slices.ContainsFunc(endpoints, isReady) {
		return nil
	}
	for _, e := range endpoints {
		isPod := e.TargetRef != nil && e.TargetRef.Kind == "Pod"
		if isPod && !ptr.Deref(e.Conditions.Terminating, false) && !slices.Contains(names, e.TargetRef.Name) {
			names = append(names, e.TargetRef.Name)
		}
	}
	return names[:min(len(names), maxNamedPods)]
}

package dns

import (
	"context"
	"errors"
	"net/netip"
	"net/url"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"

	"github.com/grapevine-mesh/grapevine/internal/addon"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/kube"
)

// discovery is what the API server knows of cluster DNS. It is kept while the API server is down,
// because DNS matters most then.
type discovery struct {
	api *kube.Client // nil without credentials

	refreshedAt  time.Time
	err          error      // why the endpoints could not be listed
	endpoints    []endpoint // of cluster DNS, if they are ready
	serviceIPs   []string   // of cluster DNS
	apiServerIPs []string   // to which kubernetes.default.svc has to resolve

	wrongSelector  string // of the Service of cluster DNS; empty if it is not known to be wrong
	hasUnreadyPods bool   // the Service has no endpoint, although some of its pods run
}

// endpoint is a pod of cluster DNS.
type endpoint struct {
	netip.AddrPort
	role string // "DNS endpoint coredns-x7k2p on node worker-1"
	node string // empty if it is not known
}

// refresh asks the API server if the last answer is older than maxAge. After an error it asks again
// sooner, unless only the permission is missing, as it always is with the credentials of the kubelet.
func (d *discovery) refresh(ctx context.Context, maxAge time.Duration) {
	if d.err != nil && !lacksPermission(d.err) {
		maxAge = min(maxAge, 30*time.Second)
	}
	if d.api == nil || time.Since(d.refreshedAt) < maxAge {
		return
	}
	d.refreshedAt = time.Now()
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()

	// With resourceVersion=0 the API server answers from memory, so that not every node causes a read
	// from etcd.
	selectDNS := "?labelSelector=" + url.QueryEscape(addon.DNSSelector) + "&resourceVersion=0"
	var endpointSlices discoveryv1.EndpointSliceList
	d.err = d.api.Get(ctx, "/apis/discovery.k8s.io/v1/namespaces/"+addon.DNSNamespace+"/endpointslices"+selectDNS, &endpointSlices)
	if d.err == nil {
		d.endpoints = readyEndpoints(endpointSlices.Items)
	}
	var services corev1.ServiceList
	if d.api.Get(ctx, "/api/v1/namespaces/"+addon.DNSNamespace+"/services"+selectDNS, &services) == nil {
		d.serviceIPs = nil
		for _, s := range services.Items {
			d.serviceIPs = append(d.serviceIPs, s.Spec.ClusterIPs...)
		}
	}
	d.wrongSelector = ""
	d.hasUnreadyPods = false
	if d.err == nil && len(d.endpoints) == 0 {
		d.explainNoEndpoints(ctx, services.Items)
	}
	var apiServer corev1.Service
	if d.api.Get(ctx, "/api/v1/namespaces/default/services/kubernetes", &apiServer) == nil {
		d.apiServerIPs = apiServer.Spec.ClusterIPs
	}
}

// hasNoEndpoints reports whether the Service is known to have no pod that is ready.
func (d *discovery) hasNoEndpoints() bool {
	return d.err == nil && len(d.serviceIPs) > 0 && len(d.endpoints) == 0
}

func lacksPermission(err error) bool {
	e, ok := errors.AsType[*kube.Error](err)
	return ok && e.IsCredentials
}

// readyEndpoints returns the endpoints to which the Service sends queries.
func readyEndpoints(endpointSlices []discoveryv1.EndpointSlice) []endpoint {
	var ready []endpoint
	for _, slice := range endpointSlices {
		port := udpPort(slice)
		if port == 0 {
			continue
		}
		for _, e := range slice.Endpoints {
			isNotReady := e.Conditions.Ready != nil && !*e.Conditions.Ready
			if len(e.Addresses) == 0 || isNotReady {
				continue
			}
			ip, err := netip.ParseAddr(e.Addresses[0]) // the others lead to the same endpoint
			if err != nil {
				continue
			}
			found := endpoint{AddrPort: netip.AddrPortFrom(ip.Unmap(), port), role: "DNS endpoint"}
			if e.TargetRef != nil && e.NodeName != nil {
				found.node = *e.NodeName
				found.role = text.Clip("DNS endpoint "+e.TargetRef.Name+" on node "+found.node, 150)
			}
			ready = append(ready, found)
		}
	}
	return ready
}

// udpPort returns 0 if there is none.
func udpPort(slice discoveryv1.EndpointSlice) uint16 {
	for _, p := range slice.Ports {
		if p.Port != nil && p.Protocol != nil && *p.Protocol == corev1.ProtocolUDP {
			return uint16(*p.Port)
		}
	}
	return 0
}

// removeReplaced removes endpoints that do not answer and are no longer listed: their pods have been
// replaced since the last refresh. If the Service loses queries, it may have a new endpoint, which the next run queries.
func (d *discovery) removeReplaced(ctx context.Context, servers []*server) []*server {
	isSilentEndpoint := func(s *server) bool { return s.endpoint != nil && !s.answered() }
	losesQueries := func(s *server) bool {
		hasLostQueries := !s.answered() || s.earlierProblem() != ""
		return s.isClusterDNS() && hasLostQueries
	}
	if !slices.ContainsFunc(servers, losesQueries) || lacksPermission(d.err) {
		return servers
	}
	d.refresh(ctx, 10*time.Second)
	return slices.DeleteFunc(servers, func(s *server) bool {
		isListed := slices.ContainsFunc(d.endpoints, func(e endpoint) bool { return e.AddrPort == s.AddrPort })
		return isSilentEndpoint(s) && !isListed
	})
}

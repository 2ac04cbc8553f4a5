package traffic

import (
	"cmp"
	"context"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"time"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	"k8s.io/utils/ptr"

	"github.com/grapevine-mesh/grapevine/internal/kube"
)

// service is what is kept of a Service of type LoadBalancer.
type service struct {
	namespace, name, uid string
	class                string
	addresses            []netip.Addr
	// balancers are the names and addresses that kube-proxy does not answer for on the nodes, so that connections leave them.
	balancers      []string
	names          int  // how many of them are names
	isLocal        bool // its externalTrafficPolicy is Local
	isRestricted   bool // to some source ranges
	port, nodePort int  // its first for TCP; 0: none
	// testPort is a node port that answers on all nodes: that of kube-proxy's health check if the policy is Local.
	testPort int
}

func (s *service) String() string { return s.namespace + "/" + s.name }

func (s *service) isPending() bool { return len(s.addresses)+len(s.balancers) == 0 }

func summarize(object *corev1.Service) (*service, bool) {
	if object.Spec.Type != corev1.ServiceTypeLoadBalancer || object.DeletionTimestamp != nil {
		return nil, false
	}
	s := &service{
		namespace: object.Namespace, name: object.Name, uid: string(object.UID),
		class:        ptr.Deref(object.Spec.LoadBalancerClass, ""),
		isLocal:      object.Spec.ExternalTrafficPolicy == corev1.ServiceExternalTrafficPolicyLocal,
		isRestricted: len(object.Spec.LoadBalancerSourceRanges) > 0 || object.Annotations[corev1.AnnotationLoadBalancerSourceRangesKey] != "",
	}
	var addresses []string
	for _, ingress := range object.Status.LoadBalancer.Ingress {
		addresses = append(addresses, ingress.IP)
		switch {
		case ingress.IP == "" && ingress.Hostname != "":
			s.balancers = append(s.balancers, ingress.Hostname)
			s.names++
		case ptr.Deref(ingress.IPMode, "") == corev1.LoadBalancerIPModeProxy:
			s.balancers = append(s.balancers, ingress.IP)
		}
	}
	s.addresses = parseAddresses(addresses)
	if i := slices.IndexFunc(object.Spec.Ports, func(p corev1.ServicePort) bool { return p.Protocol == corev1.ProtocolTCP }); i >= 0 {
		s.port = int(object.Spec.Ports[i].Port)
		s.nodePort = int(object.Spec.Ports[i].NodePort)
	}
	s.testPort = cmp.Or(int(object.Spec.HealthCheckNodePort), s.nodePort)
	return s, true
}

// endpoints says where the pods of a Service are, by the names of Nodes. A name is empty for an endpoint on no node.
type endpoints struct {
	ready     []string
	serving   []string // also those that terminate
	isPartial bool     // there may be more
	read      time.Time
}

// maxSlices have 1000 endpoints.
const maxSlices = 10

func readEndpoints(ctx context.Context, api *kube.Client, s *service) (*endpoints, error) {
	var list discoveryv1.EndpointSliceList
	query := url.Values{"limit": {strconv.Itoa(maxSlices)}, "labelSelector": {discoveryv1.LabelServiceName + "=" + s.name}}
	if err := api.Get(ctx, "/apis/discovery.k8s.io/v1/namespaces/"+url.PathEscape(s.namespace)+"/endpointslices?"+query.Encode(), &list); err != nil {
		return nil, err
	}
	e := &endpoints{}
	for _, slice := range list.Items {
		for _, endpoint := range slice.Endpoints {
			isReady := ptr.Deref(endpoint.Conditions.Ready, true)
			if isReady {
				e.ready = append(e.ready, ptr.Deref(endpoint.NodeName, ""))
			}
			if ptr.Deref(endpoint.Conditions.Serving, isReady) {
				e.serving = append(e.serving, ptr.Deref(endpoint.NodeName, ""))
			}
		}
	}
	e.isPartial = list.Continue != "" && len(list.Items) == maxSlices
	slices.Sort(e.ready)
	e.ready = slices.Compact(e.ready)
	return e, nil
}

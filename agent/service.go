package agent

import (
	"context"
	"fmt"
	"net"
	"net/url"
	"strconv"
	"strings"

	discoveryv1 "k8s.io/api/discovery/v1"

	"github.com/grapevine-mesh/grapevine/internal/kube"
)

// findAgents returns the addresses of all agents behind the Service of --mesh.join-service.
func (a *Agent) findAgents(ctx context.Context) ([]string, error) {
	client, err := kube.New(kube.Options{ServiceAccount: true, Files: a.cfg.Paths, Logger: a.cfg.Logger, Pool: &a.clients})
	if err != nil {
		return nil, err
	}
	namespace, name, _ := strings.Cut(a.cfg.MeshService, "/")
	var found discoveryv1.EndpointSliceList
	// With resourceVersion=0 the API server answers from memory: all agents may ask at the same time.
	path := fmt.Sprintf("/apis/discovery.k8s.io/v1/namespaces/%s/endpointslices?labelSelector=%s&resourceVersion=0",
		url.PathEscape(namespace), url.QueryEscape(discoveryv1.LabelServiceName+"="+name))
	if err := client.Get(ctx, path, &found); err != nil {
		return nil, err
	}
	return gossipAddresses(found.Items), nil
}

// gossipAddresses returns host:port of all endpoints, also of those that are not ready: an agent that knows no
// other is not.
func gossipAddresses(endpointSlices []discoveryv1.EndpointSlice) (addresses []string) {
	for i := range endpointSlices {
		for _, port := range endpointSlices[i].Ports {
			if port.Port == nil || port.Name == nil || *port.Name != "gossip" {
				continue
			}
			for _, endpoint := range endpointSlices[i].Endpoints {
				for _, address := range endpoint.Addresses {
					addresses = append(addresses, net.JoinHostPort(address, strconv.Itoa(int(*port.Port))))
				}
			}
		}
	}
	return addresses
}

// validateService checks the form of --mesh.join-service.
func validateService(service string) error {
	namespace, name, _ := strings.Cut(service, "/")
	if service != "" && (namespace == "" || name == "" || strings.Contains(name, "/")) {
		return fmt.Errorf("--mesh.join-service: %q is not of the form NAMESPACE/NAME", service)
	}
	return nil
}

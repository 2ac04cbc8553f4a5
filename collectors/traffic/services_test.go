package traffic

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"testing"

	"github.com/mdlayher/arp"
	corev1 "k8s.io/api/core/v1"

	"github.com/grapevine-mesh/grapevine/collectors/check/asker"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/kube"
	"github.com/grapevine-mesh/grapevine/test/netsim"
	"github.com/grapevine-mesh/grapevine/test/real"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// kubernetes is a site with an API server, and without controllers.
type kubernetes struct {
	*site
	server *real.APIServer
	api    *kube.Client
}

func newKubernetes(tb testing.TB) *kubernetes {
	k := &kubernetes{site: newSite(tb, 3)}
	k.server = real.NeedAPIServer(tb, real.APIServerOptions{ExtraArgs: []string{"--service-cluster-ip-range=10.96.0.0/16"}})
	k.settings.Kubeconfig = k.server.Kubeconfig
	var err error
	k.api, err = k.agents[0].env.Kubernetes(kube.Options{Kubeconfig: k.server.Kubeconfig})
	try.Must(tb, err)
	for _, a := range k.agents {
		a.facts = append(a.facts, health.Fact{Name: health.CanAsk, Subject: asker.ClusterJob, Value: "true"})
	}
	return k
}

func (k *kubernetes) send(method, path, format string, args ...any) (object corev1.Service) {
	k.tb.Helper()
	if err := k.api.Call(k.tb.Context(), method, path, json.RawMessage(fmt.Sprintf(format, args...)), &object); err != nil {
		k.tb.Fatal(err)
	}
	return object
}

const servicesPath = "/api/v1/namespaces/default/services"

// addService takes the JSON of its ingress, if it has one.
func (k *kubernetes) addService(name, policy, ingress string) corev1.Service {
	s := k.send(http.MethodPost, servicesPath, `{"metadata":{"name":%q},"spec":{"type":"LoadBalancer","externalTrafficPolicy":%q,"ports":[{"port":80}]}}`, name, policy)
	k.send(http.MethodPut, servicesPath+"/"+name+"/status", `{"metadata":{"name":%q,"resourceVersion":%q},"spec":{"type":"LoadBalancer"},"status":{"loadBalancer":{"ingress":[%s]}}}`, name, s.ResourceVersion, ingress)
	return s
}

func (k *kubernetes) setPod(method, service, node string, isReady bool) {
	path := "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices"
	if method == http.MethodPut {
		path += "/" + service
	}
	k.send(method, path, `{"metadata":{"name":%q,"labels":{"kubernetes.io/service-name":%[1]q}},"addressType":"IPv4",
		"endpoints":[{"addresses":["10.244.0.5"],"nodeName":%q,"conditions":{"ready":%t}}]}`, service, node, isReady)
}

func (k *kubernetes) listen(h *netsim.Host, address string) (listener net.Listener) {
	try.Must(k.tb, h.Do(func() (err error) {
		listener, err = net.Listen("tcp", address)
		return err
	}))
	k.tb.Cleanup(func() { listener.Close() })
	return listener
}

// announce answers ARP from user space, as MetalLB does.
func (k *kubernetes) announce(h *netsim.Host, holds func(netip.Addr) bool) (stop func()) {
	var client *arp.Client
	try.Must(k.tb, h.Do(func() error {
		device, err := net.InterfaceByName("eth0")
		if err == nil {
			client, err = arp.Dial(device)
		}
		return err
	}))
	go func() {
		for packet, _, err := client.Read(); err == nil; packet, _, err = client.Read() {
			if packet.Operation == arp.OperationRequest && holds(packet.TargetIP) {
				_ = client.Reply(packet, client.HardwareAddr(), packet.TargetIP)
			}
		}
	}()
	stop = func() { client.Close() }
	k.tb.Cleanup(stop)
	return stop
}

func TestServices(t *testing.T) {
	t.Parallel()
	k := newKubernetes(t)
	k.settings.Connect = true
	n1 := k.agents[0].Host
	address := k.address(200)
	isAddress := func(a netip.Addr) bool { return a == address }
	problem := func(form, text string) string {
		return fmt.Sprintf("critical load-balancer/%s: address %s of Service default/shop %s", form, address, text)
	}
	const unjudged = "not covered: load balancers of 1 Service"

	k.addService("servicelb", "Cluster", fmt.Sprintf(`{"ip":%q}`, n1.Addr))
	shop := k.addService("shop", "Local", fmt.Sprintf(`{"ip":%q}`, address))
	k.setPod(http.MethodPost, "shop", "n1", true)
	k.stays(unjudged)
	stop := k.announce(n1, isAddress)
	k.await("default/shop [n1]")

	k.setPod(http.MethodPut, "shop", "n2", true)
	k.await("default/shop [n1]", problem("no-local-endpoint",
		"is held by a node without its pods: n1 drops the traffic, because externalTrafficPolicy is Local and the ready pods are on n2"))
	k.setPod(http.MethodPut, "shop", "n1", true)
	k.await("default/shop [n1]")

	port := fmt.Sprint(":", shop.Spec.HealthCheckNodePort)
	k.listen(k.agents[1].Host, port)
	k.listen(k.agents[2].Host, port)
	prober := "n2"
	if asker.Compare("n3", "n2") < 0 {
		prober = "n3"
	}
	k.await("default/shop [n1]", problem("closed-node-port",
		fmt.Sprintf("is held by a node whose node port does not answer: %s cannot connect to port %s of n1, although that port answers on %[1]s", prober, port[1:])))
	k.listen(n1, port)
	k.await("default/shop [n1]")

	stop()
	k.await("default/shop [] n1", problem("", "is held by no node: n1 held it last, and no machine answers ARP for it"))
	k.setPod(http.MethodPut, "shop", "n1", false) // now it is the application's fault
	k.await(unjudged)

	late := k.addService("late", "Cluster", "")
	k.send(http.MethodPost, "/api/v1/namespaces/default/events",
		`{"metadata":{"name":"late"},"involvedObject":{"namespace":"default","uid":%q},"type":"Warning","message":"no available IPs"}`, late.UID)
	const waits = "warning load-balancer/no-address: Service default/late gets no address: no available IPs"
	k.await(unjudged, waits)

	cloud := k.addService("cloud", "Cluster", fmt.Sprintf(`{"ip":%q,"ipMode":"Proxy"}`, k.outsider.Addr))
	k.await("not covered: load balancers of 2 Services", waits)
	balancer := k.listen(k.outsider, ":80")
	k.await(unjudged, waits)
	balancer.Close()
	for _, a := range k.agents {
		k.listen(a.Host, fmt.Sprint(":", cloud.Spec.Ports[0].NodePort))
	}
	k.await(unjudged, waits, fmt.Sprintf("critical load-balancer/broken-balancer: the load balancer of Service default/cloud does not answer: "+
		"no connection to port 80 of %s, while node port %d answers", k.outsider.Addr, cloud.Spec.Ports[0].NodePort))
}

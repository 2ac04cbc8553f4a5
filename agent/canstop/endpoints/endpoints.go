// Package endpoints finds out how the programs on this node reach the API server and etcd. It reads their kubeconfigs and
// flags, follows a proxy on the node, and resolves names. It connects to no endpoint.
package endpoints

import (
	"cmp"
	"context"
	"maps"
	"net"
	"net/netip"
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/addon"
	"github.com/grapevine-mesh/grapevine/internal/base/hostaddr"
	"github.com/grapevine-mesh/grapevine/internal/distro"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/kube"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
)

const (
	// lookupTimeout is for all names together.
	lookupTimeout = 2 * time.Second
	// maxHosts is for one use. With more of them, it does not depend on a few nodes.
	maxHosts = 16
)

// Finder finds the endpoints. The zero value uses the resolver of the system. It is not safe for concurrent use.
type Finder struct {
	lookup   func(ctx context.Context, name string) ([]string, error)
	resolved map[string][]string // in the last search, by name; it holds while DNS fails
}

// search is one look at the node.
type search struct {
	files        nodefiles.Files
	installation distro.Installation
	apiServer    *nodefiles.Instance // nil if the node has none
	names        *resolver
}

// Facts returns the facts health.Uses and health.CanHold, and the address that the API server of the node advertises.
func (f *Finder) Facts(ctx context.Context, files nodefiles.Files, installation distro.Installation) (facts health.Facts) {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	s := &search{files: files, installation: installation, names: newResolver(files, f.lookup, f.resolved)}
	if instance, err := files.StaticPod("kube-apiserver"); err == nil {
		s.apiServer = &instance
		if address := instance.Flags["advertise-address"]; net.ParseIP(address) != nil {
			facts = append(facts, health.Fact{Name: health.Addresses, Subject: "apiserver", Value: address})
		}
	}
	for _, use := range slices.Concat(s.apiServerUses(ctx), s.etcdUses(ctx)) {
		use.Hosts = slices.Compact(slices.Sorted(slices.Values(use.Hosts)))
		use.Hosts = use.Hosts[:min(len(use.Hosts), maxHosts)]
		facts = append(facts, use.Fact())
	}
	for address, isOfAPI := range files.VirtualAddresses() {
		facts = append(facts, health.Fact{Name: health.CanHold, Subject: address, Value: strconv.FormatBool(isOfAPI)})
	}
	f.resolved = s.names.resolved
	return facts.Sorted()
}

func (s *search) apiServerUses(ctx context.Context) (uses []health.Use) {
	for client, kubeconfigs := range map[health.Client][]string{
		health.KubeletClient:           s.files.Kubeconfigs("").Kubelet,
		health.KubeProxyClient:         s.kubeProxyKubeconfigs(),
		health.SchedulerClient:         s.componentKubeconfigs("kube-scheduler"),
		health.ControllerManagerClient: s.componentKubeconfigs("kube-controller-manager"),
	} {
		if endpoint := s.firstEndpoint(kubeconfigs); endpoint != "" {
			uses = append(uses, health.Use{Client: client, Endpoint: endpoint, Hosts: s.apiServerHosts(ctx, endpoint)})
		}
	}
	return uses
}

// firstEndpoint returns the host:port of the first kubeconfig that has one, or "".
func (s *search) firstEndpoint(kubeconfigs []string) string {
	for _, kubeconfig := range kubeconfigs {
		if server, err := url.Parse(kube.ServerIn(s.files, kubeconfig)); err == nil && server.Host != "" {
			return kube.HostPort(server)
		}
	}
	return ""
}

// componentKubeconfigs returns the one that the flags name, or else the usual ones.
func (s *search) componentKubeconfigs(program string) []string {
	if kubeconfig, _ := s.files.KubeconfigOf(program); kubeconfig != "" {
		return []string{kubeconfig}
	}
	return s.files.Kubeconfigs(program).Component
}

// kubeProxyKubeconfigs returns those of its static pod, of the ConfigMap that kubeadm gives its pod, and of its service.
func (s *search) kubeProxyKubeconfigs() (kubeconfigs []string) {
	if kubeconfig, _ := s.files.KubeconfigOf("kube-proxy"); kubeconfig != "" {
		return []string{kubeconfig}
	}
	for _, pod := range s.files.LoggedPods() {
		if pod.Namespace == "kube-system" && pod.Program == addon.KubeProxy {
			uid := pod.Directory[strings.LastIndex(pod.Directory, "_")+1:]
			kubeconfigs = append(kubeconfigs, path.Join(s.files.KubeletDirectory(), "pods", uid, "volumes/kubernetes.io~configmap/kube-proxy/kubeconfig.conf"))
		}
	}
	return append(kubeconfigs, "/var/lib/kube-proxy/kubeconfig", "/etc/kubernetes/kube-proxy.kubeconfig")
}

func (s *search) apiServerHosts(ctx context.Context, endpoint string) []string {
	hosts := s.names.resolve(ctx, hostaddr.Host(endpoint))
	_, port, _ := net.SplitHostPort(endpoint)
	if s.isOwnAPIServer(hosts[0], port) {
		return hosts
	}
	if backends := s.behindProxy(ctx, hosts, port); len(backends) > 0 {
		return backends
	}
	switch {
	case !hostaddr.IsLoopback(hosts[0]):
		return hosts
	case slices.Contains(distro.Named(s.installation.Installer).Worker.OneProgram, distro.APIProxy):
		return []string{health.AllServers}
	}
	return nil
}

// isOwnAPIServer reports whether the API server of this node has the socket, so that no proxy can have it.
func (s *search) isOwnAPIServer(host, port string) bool {
	if s.apiServer == nil {
		return false
	}
	own := socket{host: s.apiServer.Flags["bind-address"], port: cmp.Or(s.apiServer.Flags["secure-port"], "6443")}
	return own.accepts(host, port)
}

// behindProxy returns the hosts to which a proxy on this node passes the connections to a port, if there is one.
func (s *search) behindProxy(ctx context.Context, hosts []string, port string) (backends []string) {
	own := slices.IndexFunc(hosts, hostaddr.IsOwn)
	if own < 0 {
		return nil
	}
	for _, p := range readProxies(s.files) {
		if !slices.ContainsFunc(p.listens, func(listen socket) bool { return listen.accepts(hosts[own], port) }) {
			continue
		}
		for _, backend := range p.backends {
			backends = append(backends, s.names.resolve(ctx, backend)...)
		}
	}
	if len(backends) == 0 {
		return nil
	}
	return append(backends, slices.DeleteFunc(slices.Clone(hosts), hostaddr.IsOwn)...) // a name may also have other hosts
}

// etcdUses returns a use for each cluster in which the API server of this node stores something.
func (s *search) etcdUses(ctx context.Context) (uses []health.Use) {
	servers := s.files.EtcdServers()
	endpoints := map[health.EtcdPurpose][]string{}
	for _, endpoint := range slices.Sorted(maps.Keys(servers)) {
		endpoints[servers[endpoint]] = append(endpoints[servers[endpoint]], endpoint)
	}
	for purpose, list := range endpoints {
		use := health.Use{Client: health.EtcdClient, Purpose: purpose, Endpoint: strings.Join(list, ",")}
		for _, endpoint := range list {
			hosts := s.names.resolve(ctx, hostaddr.Host(endpoint))
			_, port, _ := net.SplitHostPort(endpoint)
			if backends := s.behindProxy(ctx, hosts, port); len(backends) > 0 {
				hosts = backends
			}
			use.Hosts = append(use.Hosts, hosts...)
		}
		uses = append(uses, use)
	}
	return uses
}

// socket is where a program on this node listens.
type socket struct{ host, port string }

// accepts reports whether it gets the connections to an IP address and a port.
func (s socket) accepts(host, port string) bool {
	if port != s.port || !hostaddr.IsOwn(host) {
		return false
	}
	bound, err := netip.ParseAddr(s.host)
	if err != nil { // such as "", "*" or "localhost"
		return s.host != "localhost" || hostaddr.IsLoopback(host)
	}
	address, _ := netip.ParseAddr(host)
	return bound.IsUnspecified() || bound == address
}

package health

import "strings"

// Client is a program as the user of an endpoint. Frames have these names.
type Client string

// The clients of the API server, and those of etcd.
const (
	KubeletClient           Client = "kubelet"
	KubeProxyClient         Client = "kube-proxy"
	SchedulerClient         Client = "kube-scheduler"
	ControllerManagerClient Client = "kube-controller-manager"

	// EtcdClient is the API server. Its subject also has the purpose of the cluster.
	EtcdClient Client = "kube-apiserver"
)

// AllServers is the host behind a proxy that learns the API servers from the cluster, as that of k3s does.
const AllServers = "*"

// Use says how a program on a node reaches the API server or etcd.
type Use struct {
	Client   Client
	Purpose  EtcdPurpose // of the cluster, for EtcdClient
	Endpoint string      // as it is configured: host:port, or several of them with commas
	// Hosts are where Endpoint leads; the client needs one of them. Each is an IP address, a name that cannot be resolved,
	// or AllServers. A loopback address is the node of the client. There are none behind a proxy that is not known.
	Hosts []string
}

// Fact returns the fact that other nodes read with UsesOf.
func (u Use) Fact() Fact {
	subject := strings.TrimSpace(string(u.Client) + " " + string(u.Purpose))
	return Fact{Name: Uses, Subject: subject, Value: strings.Join(append([]string{u.Endpoint}, u.Hosts...), " ")}
}

// UsesOf returns the uses of a node. s may be nil.
func UsesOf(s *Snapshot) (uses []Use) {
	for _, f := range s.FactsOf(Uses) {
		client, purpose, _ := strings.Cut(f.Subject, " ")
		endpoint, hosts, _ := strings.Cut(f.Value, " ")
		uses = append(uses, Use{Client: Client(client), Purpose: EtcdPurpose(purpose), Endpoint: endpoint, Hosts: strings.Fields(hosts)})
	}
	return uses
}

package fault

import "github.com/grapevine-mesh/grapevine/internal/distro"

// APIServer is an unhealthy API server, or a broken path to it.
const APIServer Name = "apiserver"

// The forms of APIServer.
const (
	Proxy      Form = "proxy"      // the proxy for the API servers on a node refuses connections
	Balancer   Form = "balancer"   // the address of the API servers, which does not lead to them
	Unresolved Form = "unresolved" // the name of the API servers
	LostEtcd   Form = "lost-etcd"  // an API server that does not reach etcd
)

// APIServerKind declares APIServer.
var APIServerKind = &Kind{
	Name:     APIServer,
	Title:    "The API server is unhealthy",
	Area:     ControlPlaneArea,
	Level:    Cluster,
	Balanced: true,
	RunsOn:   ControlPlaneNodes,
	Uses: []Use{
		{Fault: EtcdSplit},
		{Fault: EtcdLearner},
		{Fault: HostNetwork},
		{Fault: FullDisk},
		{Fault: Docker},
		{Fault: Etcd, AnyNode: true},
		{Fault: EtcdQuorum, AnyNode: true},
		{Fault: Elections, AnyNode: true},
	},
	Shared:      true,
	ChangedBy:   []Thing{APIServerSetup, Addresses, InstallerFiles, OtherManifests, Credentials},
	Placeholder: "ADDRESS:6443",
	Logs:        []Log{{Program: distro.APIServer}, {Balancer: true}},
	Steps: []Step{
		{On: FaultyNode, Text: "Ask the API server which of its checks fails", Command: "curl -m 10 -skG -d verbose https://{subject}/readyz"},
		{On: Server, Text: "Read the log of the API server", Command: "{log kube-apiserver}"},
	},
	Forms: map[Form]Variant{
		NotRunning: {Steps: startComponent("kube-apiserver")},
		Proxy: {Steps: []Step{
			{On: FaultyNode, Text: "Restart what runs the API proxy on this node", Command: "{restart API proxy}"},
			{On: FaultyNode, Text: "If the proxy stops again, read the log of the kubelet", Command: "{log kubelet}"},
		}},
		Balancer: {
			Title: "The address of the API servers does not lead to them",
			Steps: []Step{
				{On: FaultyNode, Text: "The API servers run, but nodes do not reach them at this address. See which machine has it", Command: "getent ahosts {host}"},
				{Text: "Start the load balancer at {host}, such as HAProxy or keepalived. If it runs, look for a firewall in front of it"},
				{On: Kubectl, Text: "Until the address works, use an API server directly", Command: "kubectl --server=https://{peer}:6443 get nodes"},
			},
		},
		Unresolved: {
			Title: "The name of the API servers does not resolve",
			Steps: []Step{
				{On: FaultyNode, Text: "See which name servers the node asks, and its /etc/hosts", Command: "{read} /etc/resolv.conf; {read} /etc/hosts"},
				{Text: "Add {host} to the name servers again. Until then, add it to /etc/hosts on each node"},
			},
		},
		ShutsDown: {Steps: awaitComponent("kube-apiserver")},
		Hangs:     {Steps: restartComponent("kube-apiserver")},
	},
	Avoid: "Do not restart an API server that still answers.",
}

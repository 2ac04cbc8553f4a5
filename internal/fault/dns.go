package fault

import "github.com/grapevine-mesh/grapevine/internal/addon"

// DNS is a failure of the cluster's DNS.
const DNS Name = "dns"

// The forms of DNS.
const (
	NoEndpoints    Form = "no-endpoints"     // a Service without a pod that is ready
	WrongSelector  Form = "wrong-selector"   // the Service selects no pod, although there are some
	WrongPort      Form = "wrong-port"       // the Service sends queries to a port on which its pods do not listen
	LocalCache     Form = "local-cache"      // the DNS cache of a node does not answer
	NoTCP          Form = "no-tcp"           // a server answers only over UDP
	NoClusterNames Form = "no-cluster-names" // it resolves them wrongly or not at all
	NoOutsideNames Form = "no-outside-names" // it does not resolve names outside of the cluster
)

// DNSKind declares DNS.
var DNSKind = &Kind{
	Name:        DNS,
	Title:       "Cluster DNS is unhealthy",
	Area:        NetworkArea,
	Level:       Cluster,
	Uses:        []Use{{Fault: Service}, {Fault: Resolver, AnyNode: true}},
	Reasons:     []Form{WrongSelector, WrongPort},
	Shared:      true,
	ChangedBy:   []Thing{DNSSetup, KubeletSetup, Sysctls, Addresses, ResolverFiles, InstallerFiles},
	Placeholder: "ADDRESS:53",
	Logs:        []Log{{PodsOf: DNS}},
	Steps: []Step{
		{On: Kubectl, Text: "See whether the DNS pods run", Command: addon.ListDNSPods},
		{On: Kubectl, Text: "If the DNS pods run, read their logs", Command: addon.ShowDNSLogs},
		{On: FaultyNode, Text: "Query cluster DNS", Command: "dig @{host} kubernetes.default.svc.cluster.local +time=2 +tries=1"},
		{On: Kubectl, Text: "If only nodes get no answer, look for a network policy that lets only pods reach cluster DNS", Command: "kubectl get networkpolicies -A"},
	},
	Forms: map[Form]Variant{
		Firewall:     firewallVariant,
		NoForwarding: noForwardingVariant,
		SilentToPods: silentToPodsVariant,
		WrongSelector: {Steps: []Step{
			{On: Kubectl, IsExact: true, Does: Fix, Text: "Make the Service select the pods of cluster DNS", Command: addon.SelectDNSPods},
		}},
		WrongPort: {Steps: []Step{
			{On: Kubectl, IsExact: true, Does: Fix, Text: "Set the targetPort of the DNS Service to 53", Command: addon.EditDNSService},
		}},
		UnreadyPods: {Steps: []Step{
			{On: Kubectl, Text: "Read why the DNS pods are not ready", Command: addon.ShowDNSLogs},
			{On: Kubectl, Text: "If the DNS pods wait for the API server, see whether their role is bound", Command: "kubectl get clusterrolebindings -o wide | grep dns"},
		}},
		LocalCache: {Steps: []Step{
			{On: Kubectl, Text: "Find the pod of the DNS cache on {node}, such as node-local-dns. Read its log, and delete it", Command: "kubectl get pods -A -o wide --field-selector spec.nodeName={node}"},
			{Text: "If {node} has no such pod, install the cache again, or set clusterDNS of the kubelet to the Service of cluster DNS"},
		}},
		NoTCP: {Steps: []Step{
			{On: FaultyNode, Text: "Look for a firewall rule that lets only UDP reach port 53", Command: "{firewall} | grep -w 53"},
			{On: Kubectl, Text: "If there is no such rule, see whether the Service and the network policies have TCP 53, too", Command: "kubectl -n " + addon.DNSNamespace + " get services,networkpolicies"},
		}},
		NoClusterNames: {Steps: []Step{
			{On: Kubectl, Text: "Read the logs of the DNS pods", Command: addon.ShowDNSLogs},
			{Text: "Correct the plugin kubernetes in the Corefile: it needs the domain of the cluster, and has to reach the API server"},
		}},
		NoOutsideNames: {Steps: []Step{
			{On: Kubectl, Text: "Read which name server the DNS pods do not reach", Command: addon.ShowDNSLogs},
			{Text: "Repair that name server or the network to it, or correct the plugin forward in the Corefile"},
		}},
		NoEndpoints: {Steps: []Step{
			{On: Kubectl, Text: "See whether there are DNS pods", Command: addon.ListDNSPods},
			{On: Kubectl, Does: Fix, Text: "If the DNS Deployment shows 0/0, start two pods", Command: addon.StartDNSPods},
			{On: Kubectl, Text: "If the DNS pods crash, read their logs", Command: addon.ShowDNSLogs},
		}},
	},
}

package fault

import "github.com/grapevine-mesh/grapevine/internal/addon"

// DNS is a failure of the cluster's DNS.
const DNS Name = "dns"

// The forms of DNS.
const (
	NoEndpoints    Form = "no-endpoints"     // a Service without a pod that is ready
	WrongSelector  Form = "wrong-selector"   // the Service selects no pod, although there are some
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
	Reasons:     []Form{WrongSelector},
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
			{On: Kubectl, Text: "Make the Service select the pods of cluster DNS", Command: addon.SelectDNSPods},
		}},
		UnreadyPods: {Steps: []Step{
			{On: Kubectl, Text: "Read why the DNS pods are not ready", Command: addon.ShowDNSLogs},
			{On: Kubectl, Text: "If the DNS pods wait for the API server, see whether their role is bound", Command: "kubectl get clusterrolebindings -o wide | grep dns"},
		}},
		NoEndpoints: {Steps: []Step{
			{On: Kubectl, Text: "See whether there are DNS pods", Command: addon.ListDNSPods},
			{On: Kubectl, Text: "If the DNS Deployment shows 0/0, start two pods", Command: addon.StartDNSPods},
			{On: Kubectl, Text: "If the DNS pods crash, read their logs", Command: addon.ShowDNSLogs},
		}},
	},
}

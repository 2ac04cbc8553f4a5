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
		{On: Kubectl, Text: "See whether its pods run", Command: addon.ListDNSPods},
		{On: Kubectl, Text: "They run? See what they log", Command: addon.ShowDNSLogs},
		{On: FaultyNode, Text: "Ask it", Command: "dig @{host} kubernetes.default.svc.cluster.local +time=2 +tries=1"},
	},
	Forms: map[Form]Variant{
		Firewall:     firewallVariant,
		NoForwarding: noForwardingVariant,
		SilentToPods: silentToPodsVariant,
		WrongSelector: {Steps: []Step{
			{On: Kubectl, Text: "Make the Service select the pods of cluster DNS", Command: addon.SelectDNSPods},
		}},
		NoEndpoints: {Steps: []Step{
			{On: Kubectl, Text: "See whether there are pods", Command: addon.ListDNSPods},
			{On: Kubectl, Text: "0/0? Start two", Command: addon.StartDNSPods},
			{On: Kubectl, Text: "They crash? Read why", Command: addon.ShowDNSLogs},
		}},
	},
}

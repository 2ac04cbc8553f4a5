package fault

import "github.com/grapevine-mesh/grapevine/internal/distro"

// Service is a node that does not reach the addresses of Services.
const Service Name = "service"

// The forms of Service. The first three are the modes of a kube-proxy that answers.
const (
	IPTables  Form = "iptables"
	IPVS      Form = "ipvs"
	NFTables  Form = "nftables"
	ByPlugin  Form = "plugin"     // a network plugin implements Services
	NotSynced Form = "not-synced" // kube-proxy runs, but gets no data from the API server
)

// proxyForms are those for which the log of kube-proxy may have the reason.
var proxyForms = []Form{"", IPTables, IPVS, NFTables, NotSynced}

// ServiceKind declares Service.
var ServiceKind = &Kind{
	Name:       Service,
	Title:      "Services are not reachable",
	Area:       NetworkArea,
	Level:      Cluster,
	Uses:       []Use{{Fault: Overlay}, {Fault: Tokens, AnyNode: true}, {Fault: APIServer, AnyNode: true}, {Fault: Lease}},
	ChangedBy:  []Thing{ServiceProxySetup, Sysctls, Addresses},
	Conditions: []ConditionRule{{Condition: NetworkingReady}},
	Logs: []Log{
		{Program: distro.KubeProxy, Forms: proxyForms},
		{Program: distro.KubeProxy, Forms: proxyForms, Topics: []string{"failed to watch", "failed to list"}, MayBeOld: true}, // it may be long until a Service changes
	},
	Steps: []Step{
		{On: FaultyNode, Text: "Restart kube-proxy on {node}. It writes its rules again", Command: "{restart kube-proxy}"},
		{On: FaultyNode, Text: "See whether kube-proxy is healthy now", Command: "curl -sS -m 3 --retry 5 --retry-connrefused http://127.0.0.1:10256/healthz"},
	},
	Forms: map[Form]Variant{
		Firewall:     firewallVariant,
		NoForwarding: noForwardingVariant,
		SilentToPods: silentToPodsVariant,
		IPTables:     {Steps: findRules("iptables-save | grep KUBE-SERVICES | head")},
		IPVS:         {Steps: findRules("{read} /proc/net/ip_vs | head")},
		NFTables:     {Steps: findRules("nft list ruleset | grep 'goto service-' | head")},
		NoRoute: {Steps: []Step{
			{On: FaultyNode, Does: Fix, Text: "Add the default route again, or a route for the addresses of Services. Without one, the rules of kube-proxy get no packet"},
			{On: OtherNode, Text: "See which routes the other nodes have", Command: "{routes}"},
		}},
		ByPlugin: {Steps: []Step{
			{On: Kubectl, Does: Fix, Text: "Delete the pod of the CNI plugin on {node}, which implements Services", Command: "{network plugin}"},
		}},
		NotSynced: {Title: "kube-proxy does not update Services", Remote: true, Steps: []Step{
			{On: OneFaultyNode, Text: "Read why kube-proxy gets no data from the API server", Command: "{log kube-proxy}"},
			{On: Kubectl, Text: "If its requests are forbidden, see whether the role of kube-proxy is bound to its service account", Command: "kubectl get clusterrolebindings -o wide | grep node-proxier"},
			{Text: "If kube-proxy does not reach the API server, correct the server in its kubeconfig, and restart it"},
		}},
	},
}

// findRules returns the steps for a kube-proxy that answers. list is the command that prints its rules.
func findRules(list string) []Step {
	return []Step{
		{On: FaultyNode, Text: "See whether the rules of kube-proxy exist", Command: list},
		{On: FaultyNode, Text: "If rules are missing, restart kube-proxy on {node}. It writes them again", Command: "{restart kube-proxy}"},
	}
}

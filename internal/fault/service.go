package fault

import "github.com/grapevine-mesh/grapevine/internal/distro"

// Service is a node that does not reach the addresses of Services.
const Service Name = "service"

// The forms of Service. The first three are the modes of kube-proxy, in which rules are missing.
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
	Steps: restartProxy("See whether kube-proxy is healthy now", "curl -sS -m 3 --retry 5 --retry-connrefused http://127.0.0.1:10256/healthz"),
	Forms: map[Form]Variant{
		Firewall:     firewallVariant,
		NoForwarding: noForwardingVariant,
		SilentToPods: silentToPodsVariant,
		IPTables:     {Steps: restartProxy("See whether kube-proxy has written its rules", "iptables-save | grep -c KUBE-SVC")},
		IPVS:         {Steps: restartProxy("See whether kube-proxy has created its virtual servers", "{read} /proc/net/ip_vs | head")},
		NFTables:     {Steps: restartProxy("See whether kube-proxy has written its rules", "nft list ruleset | grep -c 'chain service-'")},
		ByPlugin: {Steps: []Step{
			{On: Kubectl, Does: Fix, Text: "Delete the pod of the CNI plugin on {node}, which implements Services", Command: "kubectl get pods -A -o wide --field-selector spec.nodeName={node}"},
		}},
		NotSynced: {Title: "kube-proxy does not update Services", Remote: true, Steps: []Step{
			{On: OneFaultyNode, Text: "Read why kube-proxy gets no data from the API server", Command: "{log kube-proxy}"},
			{On: Kubectl, Text: "If its requests are forbidden, see whether the role of kube-proxy is bound to its service account", Command: "kubectl get clusterrolebindings -o wide | grep node-proxier"},
			{Text: "If kube-proxy does not reach the API server, correct the server in its kubeconfig, and restart it"},
		}},
	},
}

// restartProxy returns the restart of kube-proxy, and a step that confirms its success.
func restartProxy(text, command string) []Step {
	return []Step{
		{On: FaultyNode, Text: "Restart kube-proxy on {node}. It writes its rules again", Command: "{restart kube-proxy}"},
		{On: FaultyNode, Text: text, Command: command},
	}
}

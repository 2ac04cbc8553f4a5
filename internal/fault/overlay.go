package fault

import (
	"slices"

	"github.com/grapevine-mesh/grapevine/internal/distro"
)

// Overlay is a failure of the pod network.
const Overlay Name = "overlay"

// The forms of Overlay.
const (
	NoPlugin  Form = "no-plugin" // the container runtime has no network plugin
	NoRoute   Form = "no-route"  // to the pods of other nodes, or to Services
	Blackhole Form = "blackhole" // a route or routing rule discards the packets

	BetweenNodes Form = "between-nodes" // the packets of pods leave the nodes, and do not arrive
)

var allowPodAddresses = Step{
	Text: "If packets leave a node and do not arrive, allow the addresses of pods in the network between the nodes: " +
		"see its security groups, the source/destination check of AWS, or port security in OpenStack",
}

// OverlayKind declares Overlay.
var OverlayKind = &Kind{
	Name:       Overlay,
	Title:      "Pods do not reach pods on other nodes",
	Area:       NetworkArea,
	Level:      Cluster,
	Uses:       []Use{{Fault: HostNetwork}},
	ChangedBy:  []Thing{NetworkPluginSetup, Sysctls, Addresses, InstallerFiles},
	Conditions: []ConditionRule{{Condition: NetworkingReady}},
	Logs:       []Log{{PodsOf: Overlay}, {Program: distro.Runtime, Forms: []Form{NoPlugin}, Topics: []string{"cni config"}}},
	Steps: []Step{
		{On: FaultyNode, Text: "See whether there is a route to the pods of each other node: through the tunnel, or by way of that node", Command: "{routes}"},
		{
			On:      Kubectl,
			Does:    Fix,
			Text:    "If a node lacks a route, delete its pod of the CNI plugin. That sets the routes again",
			Command: "{network plugin}",
		},
		{
			On:      FaultyNode,
			Text:    "If no route is missing, see whether packets of the tunnel arrive. If not, look for a firewall",
			Command: "timeout --preserve-status 10 tcpdump -ni any -Q in 'udp port 8472 or udp port 4789 or udp port 6081'",
		},
		allowPodAddresses,
	},
	Forms: map[Form]Variant{
		Firewall:     firewallVariant,
		NoForwarding: noForwardingVariant,
		SilentToPods: {Remote: true, Steps: slices.Concat(silentToPodsVariant.Steps, []Step{allowPodAddresses})},
		BetweenNodes: {Remote: true, Steps: []Step{
			{On: OneFaultyNode, Text: "See whether there is a route to the pods of each other node. If not, read the log of the CNI plugin", Command: "{routes}"},
			{Text: "If the routes exist, allow the addresses of pods, or their tunnel, in the network between the nodes: " +
				"see its security groups, the source/destination check of AWS, or port security in OpenStack"},
		}},
		NoRoute: {Steps: []Step{
			{On: Kubectl, Does: Fix, Text: "Delete the pod of the CNI plugin on {node}. It sets the routes again", Command: "{network plugin}"},
			{On: FaultyNode, Text: "See whether the routes are back", Command: "{routes}"},
		}},
		Blackhole: {Steps: []Step{
			{On: FaultyNode, Text: "Find the rule or route of the type blackhole or prohibit, and delete it", Command: "ip rule; ip -6 rule; ip route show table all"},
		}},
		NoPlugin: {Steps: []Step{
			{On: FaultyNode, Text: "See whether the CNI configuration is missing", Command: "{CNI configuration}"},
			{
				On:      Kubectl,
				Does:    Fix,
				Text:    "If the configuration is missing, delete the pod of the CNI plugin on {node}. It writes the file again",
				Command: "{network plugin}",
			},
			{On: FaultyNode, Text: "If the configuration exists and the node is still not ready, restart the container runtime", Command: "{restart runtime}"},
		}},
	},
}

package fault

// MTU is a network path that drops large packets.
const MTU Name = "mtu"

// MTUKind declares MTU.
var MTUKind = &Kind{
	Name:         MTU,
	Title:        "Large packets get lost",
	Area:         NetworkArea,
	Level:        Network,
	LosesPackets: true,
	Uses:         []Use{{Fault: Link}},
	ChangedBy:    []Thing{NetworkPluginSetup, Sysctls, Addresses, InstallerFiles},
	Conditions:   []ConditionRule{{Condition: NetworkingReady}},
	Steps: []Step{
		{
			On:      OtherNode,
			Text:    "See which packet size arrives at {node}",
			Command: `for s in 1472 1422 1372 1322 1222; do ping -M do -s $s -c 1 -W 1 {address} >/dev/null && echo "MTU $((s+28)) works" && break; done`,
		},
		{Text: "Lower the MTU to the one that works: on the network device that has a larger one, or for the pod network in the CNI plugin"},
	},
}

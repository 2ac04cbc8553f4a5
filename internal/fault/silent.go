package fault

// Silent is a node that no agent reaches.
const Silent Name = "silent"

// SilentKind declares Silent.
var SilentKind = &Kind{
	Name:      Silent,
	Title:     "The node is down, cut off or restarting",
	Area:      NodeArea,
	Level:     Network,
	StarvedOf: Resources,
	Uses:      []Use{{Fault: Split, AnyNode: true}},
	ChangedBy: []Thing{Sysctls, Addresses},
	Steps: []Step{
		{Text: "Look at {node} from outside: its console, its power, its hypervisor or cloud"},
		{On: FaultyNode, Text: "If the node runs, look at its network from its console", Command: "{links}; {routes}"},
		{On: FaultyNode, Text: "If the node has restarted, read what it logged before, the newest first", Command: `journalctl --no-pager -r -n 50 --until "$(uptime -s)"`},
	},
	Avoid: "If {node} has an etcd member, do not touch any other control plane node until it is back.",
}

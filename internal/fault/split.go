package fault

// Split is a network partition.
const Split Name = "split"

// SplitKind declares Split.
var SplitKind = &Kind{
	Name:      Split,
	Title:     "The network is partitioned",
	Area:      NetworkArea,
	Level:     Network,
	Uses:      []Use{{Fault: MTU}},
	ChangedBy: []Thing{Sysctls, Addresses},
	Steps: []Step{
		{Does: Look, Text: "Look at the unreachable nodes from outside: their consoles and their power. etcd needs them for its quorum", If: NoQuorum},
		{Text: "Log in to a node of the other side and ask there", Command: "grapevine status"},
		{Text: "If the other side answers, find where packets stop between the two sides", Command: "tracepath -n ADDRESS"},
		{Does: Look, Text: "If you cannot log in, check power and switches: the other nodes may be down", Unless: NoQuorum},
	},
	Avoid: "Do not change anything on a side that has no quorum of etcd: it cannot write.",
}

package fault

// Link is an unhealthy network device, or a full table of the network stack.
const Link Name = "link"

// The forms of Link.
const (
	TableFull      Form = "table-full"      // of tracked connections
	NeighboursFull Form = "neighbours-full" // the table with the hardware addresses of other hosts
)

// LinkKind declares Link.
var LinkKind = &Kind{
	Name:         Link,
	Title:        "A network link is unhealthy",
	Area:         NetworkArea,
	Level:        Ground,
	LosesPackets: true,
	Each:         true,
	ChangedBy:    []Thing{Sysctls, Addresses},
	Conditions:   []ConditionRule{{Condition: NetworkingReady}},
	Steps: []Step{
		{On: FaultyNode, Text: "Look at the link, then at its cable and the port at the other end", Command: "{links}; {kernel log} | grep -i link | tail"},
	},
	Forms: map[Form]Variant{
		NeighboursFull: {Steps: []Step{
			{
				On: FaultyNode, Does: Fix,
				Text:    "Double the limits of the neighbour tables",
				Command: "for s in net.ipv4.neigh.default.gc_thresh3 net.ipv6.neigh.default.gc_thresh3; do sysctl -w $s=$((2 * $(sysctl -n $s))); done",
			},
			{Text: "Keep the new limits after a reboot: add them to the sysctls of {node}"},
		}},
		TableFull: {Steps: []Step{
			{
				On:      FaultyNode,
				Does:    Fix,
				Text:    "Double the limit of the connection tracking table",
				Command: "sysctl -w net.netfilter.nf_conntrack_max=$((2 * $(sysctl -n net.netfilter.nf_conntrack_max)))",
			},
			{On: FaultyNode, Text: "See who has so many connections", Command: "conntrack -L 2>/dev/null | grep -o 'src=[^ ]*' | sort | uniq -c | sort -n | tail"},
		}},
	},
}

package fault

// Link is an unhealthy network device, or a full table of the network stack.
const Link Name = "link"

// The forms of Link.
const (
	TableFull Form = "table-full" // of tracked connections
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

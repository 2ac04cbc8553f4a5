package fault

// Resolver is a failure of the name servers outside the cluster.
const Resolver Name = "resolver"

// The forms of Resolver.
const (
	InvalidFile Form = "invalid-file" // resolv.conf is missing, malformed or has no name server
	Loop        Form = "loop"         // it makes CoreDNS query itself
)

// ResolverKind declares Resolver.
var ResolverKind = &Kind{
	Name:      Resolver,
	Title:     "The name servers of nodes do not answer",
	Area:      NetworkArea,
	Level:     Outside,
	Uses:      []Use{{Fault: HostNetwork}},
	Shared:    true,
	ChangedBy: []Thing{ResolverFiles},
	Steps: []Step{
		{On: FaultyNode, Text: "See which name servers the node asks. Repair them, or configure others", Command: "{read} /etc/resolv.conf"},
		{On: FaultyNode, Text: "See whether a firewall drops the DNS queries", Command: "{firewall} | grep -w 53"},
	},
}

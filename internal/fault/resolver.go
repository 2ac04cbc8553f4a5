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
	Forms: map[Form]Variant{
		InvalidFile: {Title: "The resolver file of a node is not valid", Steps: []Step{
			{On: FaultyNode, Text: "Correct {subject}: it has to exist, and needs a line such as nameserver 192.0.2.53. Do that in the program that writes the file"},
			{Text: "Delete the DNS pods on {node}: they read the file when they start"},
		}},
		Loop: {Title: "Cluster DNS forwards queries to itself", Steps: []Step{
			{On: FaultyNode, Text: "Set resolvConf of the kubelet to a file with the real name servers, such as /run/systemd/resolve/resolv.conf, or put them into {subject}"},
			{On: FaultyNode, Text: "Restart the kubelet. Then delete the DNS pods of the node", Command: "{restart kubelet}"},
		}},
	},
}

package fault

// Elections is a frequent change of etcd's leader. It usually follows from one unhealthy member.
const Elections Name = "elections"

// ElectionsKind declares Elections.
var ElectionsKind = &Kind{
	Name:        Elections,
	Title:       "etcd often changes its leader",
	Area:        ControlPlaneArea,
	Level:       Cluster,
	OfAnyMember: true,
	RunsOn:      EtcdNodes,
	Uses:        []Use{{Fault: Etcd, AnyNode: true}},
	Slows:       true,
	ChangedBy:   []Thing{EtcdSetup},
	Steps: []Step{
		{On: Server, Text: "Check the disk of each etcd member", Command: "iostat -xy 1 5"},
		{On: Server, Text: "If the disks are fast, check the network between the members for lost packets", Command: "ping -c 50 -i 0.2 ADDRESS"},
	},
	Avoid: "Do not raise any timeouts before you know which of the two it is.",
}

package fault

// Mesh is an agent that is not connected to the others, or has the name of another one.
const Mesh Name = "mesh"

// The forms of Mesh.
const (
	SameName     Form = "same-name"     // two agents have one
	WrongAddress Form = "wrong-address" // at which other nodes do not reach an agent
	InvalidKeys  Form = "invalid-keys"  // or certificates, of the mesh
	OtherKey     Form = "other-key"     // than the other agents have
)

// MeshKind declares Mesh.
var MeshKind = &Kind{
	Name:      Mesh,
	Title:     "An agent is not connected to all others",
	Area:      OtherArea,
	Level:     Network,
	Reasons:   []Form{SameName, InvalidKeys, OtherKey},
	Uses:      []Use{{Fault: HostNetwork}},
	ChangedBy: []Thing{Machine},
	Steps: []Step{
		{Does: Look, Text: "Check --mesh.join of the agent on {node}: it has to name another node"},
		{On: FaultyNode, Text: "Look for a firewall rule on TCP 7997, and on TCP and UDP 7996", Command: "{firewall} | grep -E '799[67]'"},
	},
	Forms: map[Form]Variant{
		SameName: {Steps: []Step{
			{
				Does:    Fix,
				Text:    "Give one of the two agents another name with --node.name, and restart it. Packages have the flags in /etc/default/grapevine",
				Command: "systemctl --no-block restart grapevine",
				Unless:  AgentInPod,
			},
			{Text: "Remove one of the two agents: Grapevine may be installed twice, or a second machine may have the name {node}", If: AgentInPod},
		}},
		WrongAddress: {Steps: []Step{
			{Text: "Set --mesh.advertise of the agent on {node} to the address at which other nodes reach it. Packages have the flags in /etc/default/grapevine"},
			{On: FaultyNode, Does: Restart, Text: "Restart the agent", Command: "systemctl --no-block restart grapevine", Unless: AgentInPod},
		}},
		InvalidKeys: {Steps: []Step{
			{Text: "Correct the file that the message names. The agent on {node} reads it again by itself, but would not start with it now"},
		}},
		OtherKey: {Steps: []Step{
			{Text: "Give all agents the same key: the file of --mesh.key-file, or with Helm the Secret. Keep the key that most have. Agents read it again by themselves"},
			{Text: "If the key is the same, give all agents the same --mesh.cluster and, if they use certificates, the same certificate authority"},
		}},
	},
}

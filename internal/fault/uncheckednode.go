package fault

// UncheckedNode is a Node of Kubernetes that is not ready, and has no agent that could say why.
const UncheckedNode Name = "unchecked-node"

// UncheckedNodeKind declares UncheckedNode. Nothing is known of such a node, so it is neither a cause nor an effect.
var UncheckedNodeKind = &Kind{
	Name:      UncheckedNode,
	Title:     "A node is not ready and has no agent",
	Area:      OtherArea,
	Level:     Ground,
	Early:     true,
	ChangedBy: []Thing{Machine},
	Steps: []Step{
		{On: Kubectl, Text: "See which nodes are not ready", Command: "kubectl get nodes -o wide"},
		{Does: Look, Text: "Look at each node that is not ready from outside: its console, its power, its hypervisor or cloud"},
		{Text: "If a node is switched off on purpose, cordon it. If it is gone for good, delete its Node"},
	},
}

package fault

// Scheduling is a cluster in which system pods or ordinary pods fit on no node.
const Scheduling Name = "scheduling"

// The forms of Scheduling.
const (
	ClosedNodes    Form = "closed-nodes"    // all workers have the same taint, or are cordoned
	NoFittingNode  Form = "no-fitting-node" // and no node has failed shortly before
	AwaitedProgram Form = "awaited-program" // all workers have a taint that a program removes when it has set the node up
	ReservedNodes  Form = "reserved-nodes"  // all workers have a taint by design
)

// SchedulingKind declares Scheduling.
var SchedulingKind = &Kind{
	Name:        Scheduling,
	Title:       "Pods cannot be scheduled",
	Area:        ControlPlaneArea,
	Level:       Top,
	Global:      true,
	ClusterWide: true,
	Uses:        []Use{{Fault: Tokens, AnyNode: true}},
	Reasons:     []Form{ClosedNodes, AwaitedProgram, ReservedNodes, NoFittingNode},
	ChangedBy:   []Thing{SchedulerSetup, Taints},
	StepsFor:    []Form{NoFittingNode},
	Steps: []Step{
		{On: Kubectl, Text: "See which pods wait", Command: "kubectl get pods -A --field-selector spec.nodeName="},
		{Text: "Provide what the scheduler misses: add nodes, lower the requests of pods, or correct labels and taints"},
	},
	Forms: map[Form]Variant{
		AwaitedProgram: {Title: "Nodes wait for a program to set them up", Steps: []Step{
			{On: Kubectl, Does: Fix, IsExact: true, Text: "Repair PROGRAM, or install it if it has no pod", Command: "kubectl get pods -A -o wide"},
			{Does: Wait, Text: "Wait until PROGRAM removes the taint. If you remove it by hand, pods start on nodes that are not set up"},
		}},
		ReservedNodes: {Steps: []Step{
			{IsExact: true, Text: "Add workers without the taint, or let the pods tolerate it. Keep the taint: it reserves these nodes"},
			{On: Kubectl, Text: "See the taints of the nodes", Command: "kubectl get nodes -o custom-columns=:.metadata.name,:.spec.taints"},
		}},
		ClosedNodes: {Steps: []Step{
			{On: Kubectl, Text: "See the taints of the nodes", Command: "kubectl get nodes -o custom-columns=:.metadata.name,:.spec.taints"},
			{Text: "Remove the taint with kubectl taint, or run kubectl uncordon. If the taint returns, stop the program that sets it"},
		}},
	},
}

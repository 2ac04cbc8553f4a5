package fault

// Scheduling is a cluster in which system pods or ordinary pods fit on no node.
const Scheduling Name = "scheduling"

// The forms of Scheduling.
const (
	ClosedNodes   Form = "closed-nodes"    // all workers have the same taint, or are cordoned
	NoFittingNode Form = "no-fitting-node" // and no node has failed shortly before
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
	Reasons:     []Form{ClosedNodes, NoFittingNode},
	ChangedBy:   []Thing{SchedulerSetup, Taints},
	Steps: []Step{
		{On: Kubectl, Text: "See which pods wait", Command: "kubectl get pods -A --field-selector spec.nodeName="},
		{Text: "Provide what the scheduler misses: add nodes, lower the requests of pods, or correct labels and taints"},
	},
	Forms: map[Form]Variant{
		ClosedNodes: {Steps: []Step{
			{On: Kubectl, Text: "See the taints of the nodes", Command: "kubectl get nodes -o custom-columns=:.metadata.name,:.spec.taints"},
			{Text: "Remove the taint with kubectl taint, or run kubectl uncordon. If the taint returns, stop the program that sets it"},
		}},
	},
}

package fault

// OutOfMemory is a process that the kernel has killed for lack of memory.
const OutOfMemory Name = "out-of-memory"

// OutOfMemoryKind declares OutOfMemory.
var OutOfMemoryKind = &Kind{
	Name:      OutOfMemory,
	Title:     "Processes were killed because memory was short",
	Area:      NodeArea,
	Level:     Ground,
	StarvedOf: []Resource{Memory},
	Stalls:    true,
	Each:      true,
	ChangedBy: []Thing{Machine},
	Steps: []Step{
		{On: FaultyNode, Text: "See what uses most memory", Command: "systemd-cgtop -b -m -n 1"},
		{On: Kubectl, Text: "Find the name of the pod by the UID in its cgroup", Command: "kubectl get pods -A -o custom-columns=UID:.metadata.uid,POD:.metadata.name"},
		{Text: "Raise the memory limit of that pod, or undo its last change"},
	},
}

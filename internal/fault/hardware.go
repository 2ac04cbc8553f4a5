package fault

// Hardware is an error of a processor, memory or a GPU.
const Hardware Name = "hardware"

// The forms of Hardware.
const (
	Fatal     Form = "fatal"     // the part is unusable until it is reset or replaced
	Contained Form = "contained" // an error of a GPU that only ends the program which had it
)

// HardwareKind declares Hardware.
var HardwareKind = &Kind{
	Name:      Hardware,
	Title:     "Hardware reports errors",
	Area:      NodeArea,
	Level:     Ground,
	Stalls:    true,
	Each:      true,
	ChangedBy: []Thing{Machine},
	Conditions: []ConditionRule{
		{Form: Contained, OnWarning: true},
		// The cluster itself needs no GPU, so an error of one is never critical.
		{Condition: AcceleratedHardwareReady, SubjectPrefix: "GPU ", OnWarning: true},
		{Condition: KernelReady, Form: Fatal, OnWarning: true},
		{Condition: KernelReady},
	},
	StepsFor: []Form{Fatal},
	Steps: []Step{
		{On: FaultyNode, Text: "See what the kernel reports", Command: "{kernel log} | grep -iE 'hardware error|edac|memory failure|nvrm' | tail"},
		{On: Kubectl, Does: Fix, Text: "Drain {node}, then test or replace the failing part", Command: "kubectl drain {node} --ignore-daemonsets --delete-emptydir-data --timeout=5m"},
	},
	Forms: map[Form]Variant{
		Contained: {Steps: []Step{
			{On: FaultyNode, Text: "See which program had the error, and restart it. The node needs no repair unless the error returns", Command: "{kernel log} | grep -i xid | tail"},
		}},
	},
}

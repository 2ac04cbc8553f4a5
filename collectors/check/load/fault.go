package load

import "github.com/grapevine-mesh/grapevine/internal/fault"

// kind is declared here only because this example is no part of the agent: faults belong in internal/fault.
var kind = &fault.Kind{
	Name:      "load",
	Title:     "The node is overloaded",
	Area:      fault.NodeArea,
	Level:     fault.Ground,
	Uses:      []fault.Use{{Fault: fault.Disk}},
	ChangedBy: []fault.Thing{fault.KubeletSetup},
	Steps: []fault.Step{
		{On: fault.FaultyNode, Text: "See what uses the CPUs", Command: "top -b -n 1 | head -20"},
		{Text: "Move pods away from {node}, or limit their CPU"},
	},
}

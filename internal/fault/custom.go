package fault

// Custom is a failing check from the configuration file.
const Custom Name = "custom"

// CustomKind declares Custom.
var CustomKind = &Kind{
	Name:      Custom,
	Title:     "A custom check fails",
	Area:      OtherArea,
	Level:     Top,
	Each:      true,
	ChangedBy: []Thing{Machine},
	Steps: []Step{
		{On: FaultyNode, Text: "Run the custom check once", Command: "grapevine check custom --config.file=FILE", Unless: AgentInPod},
		{Text: "Repair what the check {subject} tests on {node}, or correct the check in the configuration of the agents", If: AgentInPod},
	},
}

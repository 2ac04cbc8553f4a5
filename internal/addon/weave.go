package addon

// weave is Weave Net.
var weave = &Addon{
	Name:           "weave",
	Provides:       PodNetwork,
	Workloads:      []string{"weave-net"},
	Processes:      []string{"weaver", "weave-net", "weave-npc"},
	Units:          []string{"weave"},
	Interfaces:     []string{"weave"},
	PolicyPrefixes: []string{"WEAVE-NPC"},
}

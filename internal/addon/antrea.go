package addon

// antrea is Antrea. Its agent's pod also runs openVSwitch.
var antrea = &Addon{
	Name:           "antrea",
	Provides:       PodNetwork,
	MayProvide:     Services,
	Workloads:      []string{"antrea-agent"},
	Operators:      []string{"antrea-controller"},
	Processes:      []string{"antrea-agent", "antrea"},
	Interfaces:     []string{"antrea-gw0"},
	PolicyPrefixes: []string{"ANTREA"},
}

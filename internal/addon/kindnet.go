package addon

// kindnet is the network plugin of kind.
var kindnet = &Addon{
	Name:           "kindnet",
	Provides:       PodNetwork,
	Workloads:      []string{"kindnet"},
	Processes:      []string{"kindnetd"},
	PolicyPrefixes: []string{"kindnet"},
}

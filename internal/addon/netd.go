package addon

// netd sets up the pod network on the nodes of GKE.
var netd = &Addon{
	Name:      "netd",
	Provides:  PodNetwork,
	Workloads: []string{"netd"},
	Processes: []string{"netd"},
}

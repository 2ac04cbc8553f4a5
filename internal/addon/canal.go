package addon

// canal runs the processes of flannel and Calico in one pod.
var canal = &Addon{
	Name:      "canal",
	Provides:  PodNetwork,
	Workloads: []string{"canal"},
}

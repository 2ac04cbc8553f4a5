package addon

// kubeRouter is kube-router. k3s has its network policies built in.
var kubeRouter = &Addon{
	Name:           "kube-router",
	Provides:       PodNetwork,
	MayProvide:     Services,
	Workloads:      []string{"kube-router"},
	Processes:      []string{"kube-router"},
	Interfaces:     []string{"kube-bridge"},
	PolicyPrefixes: []string{"KUBE-ROUTER", "KUBE-POD-FW", "KUBE-NWPLCY", "kube-router"},
}

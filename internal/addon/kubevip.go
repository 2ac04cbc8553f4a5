package addon

// KubeVIP is kube-vip, which holds the virtual address of the API servers, and may hold those of Services.
var KubeVIP = &Addon{
	Name:      "kube-vip",
	Provides:  VirtualAddress,
	Workloads: []string{"kube-vip", "kube-vip-ds"},
	Processes: []string{"kube-vip"},
}

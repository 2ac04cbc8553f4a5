package addon

// KubeVIP is kube-vip, which holds the virtual address of the API servers.
var KubeVIP = &Addon{
	Name:      "kube-vip",
	Provides:  APIAccess,
	Workloads: []string{"kube-vip", "kube-vip-ds"},
	Processes: []string{"kube-vip"},
}

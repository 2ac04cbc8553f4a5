package addon

// KubeProxy is kube-proxy. Its log and its restart differ between installations, so package distro has them.
var KubeProxy = &Addon{
	Name:      "kube-proxy",
	Provides:  Services,
	Workloads: []string{"kube-proxy", "kube-proxy-ds", "kube-proxy-master", "kube-proxy-worker"},
	Processes: []string{"kube-proxy"},
}

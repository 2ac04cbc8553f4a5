package addon

// flannel is also part of Canal and of k3s. Older manifests have a DaemonSet for each architecture.
var flannel = &Addon{
	Name:       "flannel",
	Provides:   PodNetwork,
	Namespaces: []string{"kube-flannel"},
	Workloads: []string{
		"kube-flannel", "kube-flannel-ds", "flannel",
		"kube-flannel-ds-amd64", "kube-flannel-ds-arm64", "kube-flannel-ds-arm", "kube-flannel-ds-ppc64le", "kube-flannel-ds-s390x",
	},
	Processes:  []string{"flanneld", "flannel"},
	MayRunEtcd: true,
	Interfaces: []string{"flannel.1", "flannel-v6.1", "flannel-wg", "flannel-wg-v6", "flannel0"},
}

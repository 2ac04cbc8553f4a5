package addon

// multus is Multus. The container runtime calls it for each pod, and it calls the other network plugins.
var multus = &Addon{
	Name:        "multus",
	Provides:    SecondaryNetworks,
	Workloads:   []string{"multus", "multus-ds", "kube-multus-ds", "kube-multus-ds-amd64", "kube-multus-ds-arm64"},
	Processes:   []string{"multus-daemon", "multus-shim", "multus"},
	Annotations: []string{"k8s.v1.cni.cncf.io/", "v1.multus-cni.io/"},
}

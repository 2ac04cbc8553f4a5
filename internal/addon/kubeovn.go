package addon

// kubeOVN is Kube-OVN. It needs openVSwitch.
var kubeOVN = &Addon{
	Name:        "kube-ovn",
	Provides:    PodNetwork,
	MayProvide:  Services,
	Workloads:   []string{"kube-ovn-cni", "kube-ovn-controller", "ovn-central"},
	Processes:   []string{"kube-ovn-daemon", "kube-ovn-controller", "kube-ovn"},
	Interfaces:  []string{"ovn0"},
	Annotations: []string{"ovn.kubernetes.io/ip_pool"},
}

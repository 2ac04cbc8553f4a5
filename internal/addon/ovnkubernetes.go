package addon

// ovnKubernetes is OVN-Kubernetes. It needs openVSwitch.
var ovnKubernetes = &Addon{
	Name:       "ovn-kubernetes",
	Provides:   PodNetwork,
	MayProvide: Services,
	Namespaces: []string{"ovn-kubernetes"},
	Workloads:  []string{"ovnkube-node", "ovnkube-master", "ovnkube-db", "ovnkube-identity"},
	Operators:  []string{"ovnkube-control-plane"},
	Processes:  []string{"ovnkube", "ovnkube-identity", "ovn-k8s-cni-overlay"},
	Interfaces: []string{"ovn-k8s-mp0"},
}

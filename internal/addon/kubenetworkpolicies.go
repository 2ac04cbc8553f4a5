package addon

// kubeNetworkPolicies implements network policies for any network plugin.
var kubeNetworkPolicies = &Addon{
	Name:           "kube-network-policies",
	Provides:       NetworkPolicies,
	Workloads:      []string{"kube-network-policies"},
	PolicyPrefixes: []string{"kube-network-policies"},
}

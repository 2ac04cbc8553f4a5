package addon

// calico is Calico, from its manifest or from its operator.
var calico = &Addon{
	Name:           "calico",
	Provides:       PodNetwork,
	MayProvide:     Services,
	Namespaces:     []string{"calico-system", "tigera-operator"},
	Workloads:      []string{"calico-node"},
	Operators:      []string{"calico-typha", "calico-kube-controllers", "tigera-operator"},
	Processes:      []string{"calico-node", "calico-felix", "calico", "calico-ipam"},
	MayRunEtcd:     true,
	Interfaces:     []string{"vxlan.calico", "vxlan-v6.calico", "tunl0", "wireguard.cali", "wg-v6.cali"},
	PolicyPrefixes: []string{"cali"},
	Annotations:    []string{"cni.projectcalico.org/ip"},
}

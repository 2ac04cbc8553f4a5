package addon

// openshiftSDN is OpenShift SDN. Its interface tun0 is left out, because a VPN has the same name.
var openshiftSDN = &Addon{
	Name:       "openshift-sdn",
	Provides:   PodNetwork,
	MayProvide: Services,
	Workloads:  []string{"sdn"},
	Operators:  []string{"sdn-controller"},
	Processes:  []string{"openshift-sdn-node", "openshift-sdn"},
}

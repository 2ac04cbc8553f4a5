package addon

// azureCNI is Azure CNI.
var azureCNI = &Addon{
	Name:      "azure-cni",
	Provides:  PodNetwork,
	Workloads: []string{"azure-cns", "azure-cni"},
	Processes: []string{"azure-cns", "azure-vnet", "azure-vnet-ipam", "azure-ipam"},
}

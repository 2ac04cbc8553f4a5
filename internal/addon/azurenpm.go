package addon

// azureNPM is Azure Network Policy Manager.
var azureNPM = &Addon{
	Name:           "azure-npm",
	Provides:       NetworkPolicies,
	Workloads:      []string{"azure-npm"},
	Processes:      []string{"azure-npm"},
	PolicyPrefixes: []string{"AZURE-NPM"},
}

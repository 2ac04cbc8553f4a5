package addon

// metalLB is the speaker of MetalLB.
var metalLB = &Addon{
	Name:       "metallb",
	Provides:   ServiceAddresses,
	Namespaces: []string{"metallb-system"},
	Workloads:  []string{"speaker", "metallb-speaker"},
	Images:     []string{"metallb/speaker", "metallb-speaker"},
}

// metalLBController gives addresses to new Services. The workload of the manifest is left out: it is called controller.
var metalLBController = &Addon{
	Name:      "metallb-controller",
	Provides:  AddressAllocation,
	Workloads: []string{"metallb-controller"},
	Images:    []string{"metallb/controller", "metallb-controller"},
}

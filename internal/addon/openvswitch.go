package addon

// openVSwitch is Open vSwitch with OVN, on which several network plugins are built.
var openVSwitch = &Addon{
	Name:      "openvswitch",
	Provides:  PodNetwork,
	Workloads: []string{"ovs", "ovs-node", "ovs-ovn"},
	Processes: []string{"ovs-vswitchd", "ovsdb-server", "ovn-controller", "ovn-northd"},
	Units:     []string{"openvswitch", "openvswitch-switch", "ovs-configuration"},
}

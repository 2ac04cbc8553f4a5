package fault

import "slices"

// Thing is a part of how a node is set up. A change of it may cause a fault.
type Thing string

// The things that belong to no single program.
const (
	// Machine is a reboot, the kernel, the operating system and the hardware. It may cause any fault, so only
	// the faults that have no other thing name it.
	Machine Thing = "machine"

	Sysctls        Thing = "sysctls"       // of the network
	KernelLimits   Thing = "kernel-limits" // the other sysctls
	Addresses      Thing = "addresses"     // of the network interfaces
	Taints         Thing = "taints"
	ResolverFiles  Thing = "resolver-files"  // resolv.conf and hosts
	InstallerFiles Thing = "installer-files" // such as config.yaml of k3s
	OtherManifests Thing = "other-manifests" // that are named after no component: backup.yaml may replace any static pod
)

// The setup of a program is its version, image, manifest, settings and files. It has the name of the fault that
// follows when the program does not run.
const (
	APIServerSetup         = Thing(APIServer)
	ControllerManagerSetup = Thing(ControllerManager)
	SchedulerSetup         = Thing(Scheduler)
	EtcdSetup              = Thing(Etcd)
	KubeletSetup           = Thing(Kubelet)
	RuntimeSetup           = Thing(CRI)
	NetworkPluginSetup     = Thing(Overlay)
	ServiceProxySetup      = Thing(Service)
	DNSSetup               = Thing(DNS)
	VirtualAddressSetup    = Thing(APIAddress)
	LoadBalancerSetup      = Thing(LoadBalancer)
)

// SetupOf returns the setup of the program without which a fault occurs.
func SetupOf(broken Name) Thing {
	if broken == Docker {
		return RuntimeSetup
	}
	return Thing(broken)
}

// SetupsOf returns the setups of the programs without which these faults occur. An installer sets up the core programs.
func SetupsOf(broken []Name) (things []Thing) {
	for _, name := range broken {
		if name != "" && name != Nothing {
			things = append(things, SetupOf(name))
		}
		if slices.Contains([]Name{Etcd, APIServer, ControllerManager, Scheduler, Kubelet, CRI}, name) {
			things = append(things, InstallerFiles)
		}
	}
	return things
}

// StartsPods reports whether a part of the thing is used only when a pod starts.
func (t Thing) StartsPods() bool {
	return t == KubeletSetup || t == RuntimeSetup || t == NetworkPluginSetup || t == InstallerFiles
}

// NeedsNewPod reports whether a fault shows only when a pod starts.
func NeedsNewPod(name Name, form Form) bool {
	if name == CRI {
		return form == NoPodImage || form == CgroupDriver || form == NoContainers
	}
	return name == PodStart || name == Registry
}

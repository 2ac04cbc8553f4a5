package fault

// Thing is a part of how a node is set up. A change of it may cause a fault.
type Thing string

// The things that belong to no single program.
const (
	// Machine is a reboot, the kernel, the operating system and the hardware. It may cause any fault, so only
	// the faults that have no other thing name it.
	Machine Thing = "machine"

	Sysctls        Thing = "sysctls"
	Addresses      Thing = "addresses" // of the network interfaces
	Taints         Thing = "taints"
	ResolverFiles  Thing = "resolver-files"  // resolv.conf and hosts
	InstallerFiles Thing = "installer-files" // such as config.yaml of k3s
	OtherManifests Thing = "other-manifests" // that are named after no component: backup.yaml may replace any static pod

	Credentials          Thing = "credentials"           // certificates, keys and kubeconfigs
	ComponentCredentials Thing = "component-credentials" // those that only the scheduler or the controller manager uses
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
)

// SetupOf returns the setup of the program without which a fault occurs.
func SetupOf(broken Name) Thing {
	if broken == Docker {
		return RuntimeSetup
	}
	return Thing(broken)
}

// Package distro describes the ways to install Kubernetes, each in a file of its own: paths, services, logs and
// commands. It reads nothing from the node: package nodefiles does that.
package distro

import "slices"

// All has all installations, in the order in which a node is searched for them.
var All = []*Distro{Kubeadm, k3s, rke2, k0s, talos, microk8s, kops, openshift, bottlerocket, managed}

// Distro is one way to install Kubernetes. Its logs and commands may have the placeholders {data}, {service} and
// {runtime}, whose values Node has. Commands may also have {node} and {address}.
type Distro struct {
	Name  string // also that of its runbook
	Title string

	Layouts          []Layout
	ContainerdSocket string // if it brings a containerd of its own
	Ctr              Ctr    // for that containerd
	// KubeletDirectory has the volumes of pods. It is set if the kubelet is no service of its own, so its flags may be unknown.
	KubeletDirectory string
	// ServiceCgroup is set if the installation has no systemd. Each of its services has a cgroup below it.
	ServiceCgroup string
	// ForwardingMark is set if the installation turns on IP forwarding when it starts. The path exists from then
	// until the next reboot.
	ForwardingMark string

	Server, Worker Role
	Units          []string           // patterns of the units that replace kubelet.service
	Processes      map[string]Program // the main program in each of its processes and units
	Namespaces     []string           // of the add-ons that it installs, if they are not the usual ones
	Aliases        map[string]string  // its own names of workloads and of the files of programs, with the usual ones

	Components  map[Program]Component
	Commands    map[Action]Command // besides the usual ones
	Kubectl     string             // on a server; empty: kubectl
	Etcdctl     string             // with the usual certificates; empty: they are not known
	CrictlSetup string             // has to be typed before crictl and ctr
	Access      Access

	// MayBeHosted is set if a provider usually runs the control plane.
	MayBeHosted bool
	// EtcdIsLocal is set if etcdctl may not reach the other members at the URLs that they advertise.
	EtcdIsLocal bool
	// EtcdMembers is for installations that wrap etcd, so that its process does not tell how to operate it. The key is
	// the purpose of a cluster; that of the main one is empty.
	EtcdMembers map[string]WrappedEtcd
}

// Role is what differs between servers, which have the control plane, and workers.
type Role struct {
	Service         string    // that runs all of Kubernetes on the node, if one does
	HasControlPlane bool      // a restart of Service restarts the control plane, too
	Children        []Program // processes of Service whose flags have to be read
	OneProgram      []Program // that always stop together, the main one first
}

// Program names a component of Kubernetes.
type Program string

// The programs.
const (
	Kubelet           Program = "kubelet"
	Runtime           Program = "runtime" // for containers
	KubeProxy         Program = "kube-proxy"
	APIProxy          Program = "API proxy" // on a worker, it leads to the API servers
	Etcd              Program = "etcd"      // or the database that replaces it
	APIServer         Program = "kube-apiserver"
	ControllerManager Program = "kube-controller-manager"
	Scheduler         Program = "kube-scheduler"
)

// Programs has all programs.
var Programs = []Program{Kubelet, Runtime, KubeProxy, APIProxy, Etcd, APIServer, ControllerManager, Scheduler}

// IsControlPlane reports whether only servers run the program.
func (p Program) IsControlPlane() bool {
	return p == Etcd || p == APIServer || p == ControllerManager || p == Scheduler
}

// Component is how an installation runs a program.
type Component struct {
	Log     Log    // nil: it cannot be read on the node
	ShowLog string // the command for people; empty: it follows from Log
	Restart Command
	Start   Command // empty: the same as Restart
}

// Named returns an installation. One that is not known is treated as kubeadm.
func Named(name string) *Distro {
	for _, d := range All {
		if d.Name == name {
			return d
		}
	}
	return Kubeadm
}

// UsualDataDir returns where the installation keeps its data by default; empty if it has no such directory.
func (d *Distro) UsualDataDir() string {
	for _, layout := range d.Layouts {
		if layout.DataDir != "" {
			return layout.DataDir
		}
	}
	return ""
}

// Units returns the Units of all installations.
func Units() []string { return collect(func(d *Distro) []string { return d.Units }) }

// Namespaces returns the Namespaces of all installations.
func Namespaces() []string { return collect(func(d *Distro) []string { return d.Namespaces }) }

// KubeletDirectories returns each KubeletDirectory that is set.
func KubeletDirectories() (directories []string) {
	for _, d := range All {
		if d.KubeletDirectory != "" {
			directories = append(directories, d.KubeletDirectory)
		}
	}
	return directories
}

// IsChild reports whether a program is among the Children of an installation's service.
func IsChild(service string, program Program) bool {
	roles := collect(func(d *Distro) []Role { return []Role{d.Server, d.Worker} })
	return slices.ContainsFunc(roles, func(r Role) bool { return r.Service == service && slices.Contains(r.Children, program) })
}

// IsServiceCgroup reports whether a cgroup is the ServiceCgroup of an installation.
func IsServiceCgroup(cgroup string) bool {
	return slices.ContainsFunc(All, func(d *Distro) bool { return d.ServiceCgroup == cgroup })
}

func collect[T any](of func(*Distro) []T) []T {
	var all []T
	for _, d := range All {
		all = append(all, of(d)...)
	}
	return all
}

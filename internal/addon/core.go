package addon

import "github.com/grapevine-mesh/grapevine/internal/distro"

// core has the programs of Kubernetes itself, and the container runtimes.
var core = []*Addon{
	{
		Name:       string(distro.Etcd),
		Provides:   Etcd,
		StaticPods: []string{"etcd", "etcd-events"},
		Processes:  []string{"etcd", "etcd3"},
		Units:      []string{"etcd-events", "etcd-member", "snap.etcd.etcd"},
	},
	component(distro.APIServer, APIServer),
	component(distro.ControllerManager, ControllerManager),
	component(distro.Scheduler, Scheduler),
	{Name: string(distro.Kubelet), Provides: Kubelet, Processes: []string{"kubelet"}},
	{
		Name:     string(distro.Runtime),
		Provides: Runtime,
		Processes: []string{
			"containerd", "containerd-shim", "crio",
			"runc", "runc:[0:PARENT]", "runc:[1:CHILD]", "runc:[2:INIT]", // it renames itself while it starts a container
		},
	},
	{Name: "docker", Provides: Docker, Processes: []string{"dockerd"}, Units: []string{"docker"}},
}

// component describes a program whose pod, process and unit have its name.
func component(program distro.Program, provides Function) *Addon {
	names := []string{string(program)}
	return &Addon{Name: string(program), Provides: provides, Workloads: names, Processes: names}
}

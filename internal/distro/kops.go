package distro

// kops runs the kubelet and the container runtime as services, and the control plane in static pods.
var kops = &Distro{
	Name:  "kops",
	Title: "kOps",
	Layouts: []Layout{
		{
			Installer:     "kops",
			Marks:         []string{"/opt/kops", "/srv/kubernetes/kube-apiserver", "/etc/kubernetes/manifests/etcd-main.manifest"},
			Manifests:     "/etc/kubernetes/manifests",
			KubeletConfig: "/var/lib/kubelet/kubelet.conf",
			Kubelet:       "/var/lib/kubelet/kubeconfig",
			Scheduler:     "/var/lib/kube-scheduler/kubeconfig",
			Controller:    "/var/lib/kube-controller-manager/kubeconfig",
		},
	},
	Aliases:    map[string]string{"etcd-main": "etcd", "etcd-manager-main": "etcd", "etcd-manager-events": "etcd-events"},
	Components: componentsWithoutCrictl(kopsMainEtcd.Component),
	Commands: map[Action]Command{
		ListManifests:     Kubeadm.Commands[ListManifests],
		ShowCgroupDrivers: findCgroupDrivers("/etc/sysconfig/kubelet /var/lib/kubelet/kubelet.conf /etc/containerd"),
		ListSandboxes:     hostCtr.listSandboxes(),
		PullImage:         hostCtr.pullImage(),
	},
	Etcdctl:     kopsMainEtcd.Etcdctl,
	EtcdIsLocal: true, // their names may resolve only in the pods of etcd-manager
	EtcdMembers: map[string]WrappedEtcd{
		"":       kopsMainEtcd,
		"events": etcdManager("events", "/var/log/etcd-events.log", "4002"),
	},
}

var kopsMainEtcd = etcdManager("main", "/var/log/etcd.log", "4001")

// etcdManager describes the static pod in which etcd-manager starts a member.
func etcdManager(cluster, log, port string) WrappedEtcd {
	const certificates = "/srv/kubernetes/kube-apiserver/"
	restart := hostCtr.kill("etcd-manager-" + cluster)
	start := restart // etcd-manager may still run
	start.Line += "; " + hostKubelet.Restart.Line
	return WrappedEtcd{
		Component: Component{Log: File{log}, Restart: restart, Start: start},
		Etcdctl:   etcdctlWith(certificates+"etcd-ca.crt", certificates+"etcd-client") + " --endpoints=https://127.0.0.1:" + port,
	}
}

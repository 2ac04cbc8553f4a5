package distro

// openshift runs the kubelet and CRI-O as services. Operators write the static pods of the control plane.
var openshift = &Distro{
	Name:  "openshift",
	Title: "OpenShift and OKD",
	Layouts: []Layout{
		{
			Installer:     "openshift",
			Marks:         []string{"/etc/kubernetes/static-pod-resources", "/etc/machine-config-daemon"},
			Manifests:     "/etc/kubernetes/manifests",
			KubeletConfig: "/etc/kubernetes/kubelet.conf", // kubeadm has a kubeconfig at this path
			Kubelet:       "/var/lib/kubelet/kubeconfig",
			Admin:         "/etc/kubernetes/static-pod-resources/kube-apiserver-certs/secrets/node-kubeconfigs/lb-int.kubeconfig",
		},
	},
	Namespaces: []string{"openshift-dns", "openshift-ovn-kubernetes", "openshift-sdn", "openshift-multus", "openshift-kube-proxy"},
	Aliases:    map[string]string{"dns-default": "coredns", "openshift-kube-proxy": "kube-proxy"},
	Components: map[Program]Component{
		Kubelet:           {Log: hostKubelet.Log, Restart: Command{Line: "systemctl --no-block restart kubelet", Pods: KeepRunning}}, // it has Type=notify
		Runtime:           {Log: Journal{Unit: "crio"}, Restart: Command{Line: "systemctl --no-block restart crio", Pods: KeepRunning}},
		APIProxy:          hostAPIProxy,
		KubeProxy:         openshiftPod(KubeProxy),
		Etcd:              openshiftPod(Etcd),
		APIServer:         openshiftPod(APIServer),
		ControllerManager: openshiftPod(ControllerManager),
		Scheduler:         openshiftPod(Scheduler),
	},
	Commands: map[Action]Command{
		ListManifests:     Kubeadm.Commands[ListManifests],
		ShowCgroupDrivers: findCgroupDrivers("/etc/kubernetes/kubelet.conf /etc/crio"),
		ListCNIConfig:     harmless("ls -l /etc/kubernetes/cni/net.d"),
		ListCNIPrograms:   harmless("ls -l /var/lib/cni/bin"),
		ExportImage:       runtimeCommands["crio"][ExportImage],
		ImportImage:       runtimeCommands["crio"][ImportImage],
	},
	Access: Access{
		Lacks:   []string{"iostat", "pidstat", "smartctl", "tcpdump"},
		Toolbox: "the shell of the command toolbox",
	},
	Etcdctl:     openshiftEtcdctl,
	EtcdMembers: map[string]WrappedEtcd{"": {Component: openshiftPod(Etcd), Etcdctl: openshiftEtcdctl}},
}

// openshiftEtcdctl has the certificates in its environment. Without the endpoints, it asks the member of the node.
const openshiftEtcdctl = "crictl exec $(crictl ps -q --name '^etcdctl$') env -u ETCDCTL_ENDPOINTS etcdctl"

func openshiftPod(program Program) Component {
	component := kubeadmPod(program)
	component.Log = Container{Program: program, Namespace: "openshift-" + string(program)}
	return component
}

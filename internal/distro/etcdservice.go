package distro

// etcdService replaces the etcd of any installation on nodes where etcd is a service of the host.
var etcdService = Component{
	Log:     Journal{Unit: "{etcd unit}"},
	Restart: Command{Line: "systemctl --no-block restart {etcd unit}", Pods: KeepRunning},
}

var etcdServiceLayouts = []Layout{
	{ // Kubespray: etcd as a service of the host, whose settings name its certificates
		Etcd: "/etc/etcd.env",
	},
	{ // other installations of etcd as a service
		Etcd: "/etc/systemd/system/multi-user.target.wants/etcd.service",
	},
}

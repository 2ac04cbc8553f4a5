package distro

// Kubeadm runs the kubelet and the container runtime as services, and the control plane in static pods.
var Kubeadm = &Distro{
	Name:  "kubeadm",
	Title: "kubeadm and Kubespray",
	Layouts: []Layout{
		{ // also on Flatcar; Kubespray
			Installer:     "kubeadm",
			Manifests:     "/etc/kubernetes/manifests",
			KubeletConfig: "/var/lib/kubelet/config.yaml",
			Kubelet:       "/etc/kubernetes/kubelet.conf",
			Scheduler:     "/etc/kubernetes/scheduler.conf",
			Controller:    "/etc/kubernetes/controller-manager.conf",
			Admin:         "/etc/kubernetes/admin.conf",
			Etcd:          "/etc/kubernetes/manifests/etcd.yaml",
			EtcdData:      "/var/lib/etcd",
			EtcdCA:        "/etc/kubernetes/pki/etcd/ca.crt",
			EtcdClient:    "/etc/kubernetes/pki/etcd/healthcheck-client",
			Certificates:  []string{"/var/lib/kubelet/pki/kubelet-server-current.pem"},
		},
	},
	Components: map[Program]Component{
		Kubelet:           hostKubelet,
		Runtime:           hostRuntime,
		KubeProxy:         kubeProxyPod,
		APIProxy:          hostAPIProxy,
		APIServer:         kubeadmPod(APIServer),
		ControllerManager: kubeadmPod(ControllerManager),
		Scheduler:         kubeadmPod(Scheduler),
		Etcd: {
			Log:     Container{Program: Etcd},
			Restart: stopContainer(Etcd),
			// Before it starts etcd, the kubelet asks the API server, which hangs without etcd.
			Start: Command{Line: "crictl stop $(crictl ps -q --name '^kube-apiserver$'); systemctl restart kubelet", Pods: OnlyComponent},
		},
	},
	Commands: map[Action]Command{
		ListManifests:     {Line: "ls -l /etc/kubernetes/manifests", Pods: Untouched},
		FindEtcdManifest:  {Line: "ls -l /etc/kubernetes/manifests", Pods: Untouched},
		RenewCertificates: {Line: "kubeadm certs renew all", Pods: Untouched},
		CopyKubeconfig:    {Line: "cp /etc/kubernetes/admin.conf ~/.kube/config", Pods: Untouched},
		RestartControlPlane: {
			Line: "crictl stop $(crictl ps -q --name '^(etcd|kube-apiserver|kube-controller-manager|kube-scheduler)$'); systemctl restart kubelet",
			Pods: OnlyComponent,
		},
		RenewCA: {
			Line: "cd /etc/kubernetes/pki && for c in ca etcd/ca front-proxy-ca; do openssl x509 -in $c.crt -signkey $c.key -days 3650 -out $c.new && mv $c.new $c.crt; done",
			Pods: Untouched,
		},
		TrustCA: {
			Line: "sed -i 's|certificate-authority-data:.*|certificate-authority: /etc/kubernetes/pki/ca.crt|' /etc/kubernetes/kubelet.conf; systemctl restart kubelet",
			Pods: KeepRunning,
		},
		NewKubeletCertificate: {
			Line: "(umask 077; kubeadm kubeconfig user --org system:nodes --client-name system:node:{node} | awk '/client-.*-data/ {print $2}' | base64 -d >kubelet-client-current.pem)",
			Pods: Untouched,
		},
		"new manifest kube-apiserver":          {Line: "kubeadm init phase control-plane apiserver --config=FILE", Pods: OnlyComponent},
		"new manifest kube-controller-manager": {Line: "kubeadm init phase control-plane controller-manager --config=FILE", Pods: OnlyComponent},
		"new manifest kube-scheduler":          {Line: "kubeadm init phase control-plane scheduler --config=FILE", Pods: OnlyComponent},
	},
	Etcdctl: ExecInEtcd + " " + etcdctlWith("/etc/kubernetes/pki/etcd/ca.crt", "/etc/kubernetes/pki/etcd/healthcheck-client"),
}

var (
	hostKubelet  = Component{Log: Journal{Unit: "kubelet"}, Restart: Command{Line: "systemctl restart kubelet", Pods: KeepRunning}}
	hostRuntime  = Component{Log: Journal{Unit: "{runtime}"}, Restart: Command{Line: "systemctl --no-block restart {runtime}", Pods: KeepRunning}}
	kubeProxyPod = Component{Log: Container{Program: KubeProxy}, Restart: deleteKubeProxy}

	hostAPIProxy = Component{Log: hostKubelet.Log, Restart: Command{
		Line: hostKubelet.Restart.Line,
		Pods: KeepRunning,
		Note: "If the proxy is no static pod but a service, such as HAProxy, restart that instead.",
	}}

	deleteKubeProxy = Command{
		Line:     "kubectl -n kube-system delete pod -l k8s-app=kube-proxy --field-selector spec.nodeName={node} --timeout=1m",
		Pods:     OnlyComponent,
		NeedsAPI: true,
	}
)

func kubeadmPod(program Program) Component {
	// The old container may still run: an API server that shuts down waits for its clients, and refuses new ones.
	start := "crictl ps -q --name '^" + string(program) + "$' | xargs -r crictl stop; systemctl restart kubelet"
	return Component{Log: Container{Program: program}, Restart: stopContainer(program), Start: Command{Line: start, Pods: OnlyComponent}}
}

package real

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
)

// Node is a host with containerd, kubelet and kube-proxy.
type Node struct {
	*Host
	Name       string // node-0, node-1, ...
	IP         string
	PodCIDR    string
	Containerd *Containerd
	Kubelet    *Process
	Proxy      *Process
	Kubeconfig string // of the kubelet, with a client certificate
	HealthURL  string // of the kubelet
}

func newNode(i int, host *Host) *Node {
	ip := host.Addr.String()
	return &Node{
		Host:      host,
		Name:      fmt.Sprintf("node-%d", i),
		IP:        ip,
		HealthURL: "http://" + net.JoinHostPort(ip, "10248"),
	}
}

// startNode returns when containerd runs, the kubelet has registered the node, and pods
// have a network.
func (c *Cluster) startNode(ctx context.Context, n *Node, o ClusterOptions) error {
	if _, err := n.Run(ctx, "/bin/sh", "-ec", separateDirectories, "sh", n.Dir); err != nil {
		return err
	}
	var err error
	n.Containerd, err = StartContainerd(ctx, ContainerdOptions{Binary: o.Containerd, Host: n.Host})
	if err != nil {
		return fmt.Errorf("starting %s: %w", n.Name, err)
	}
	if err := c.startKubelet(n, o); err != nil {
		return fmt.Errorf("starting the kubelet of %s: %w", n.Name, err)
	}
	n.PodCIDR, err = c.awaitPodCIDR(ctx, n)
	if err != nil {
		return fmt.Errorf("starting %s: %w", n.Name, err)
	}
	if err := n.Containerd.ConfigureNetwork(n.PodCIDR); err != nil {
		return fmt.Errorf("configuring the pod network of %s: %w", n.Name, err)
	}
	if err := c.startProxy(n, o); err != nil {
		return fmt.Errorf("starting kube-proxy on %s: %w", n.Name, err)
	}
	return nil
}

// separateDirectories keeps what a host writes to /var/lib and /var/log from this machine:
// the kubelet and network plugins have fixed paths there. $1 is the directory of the host.
const separateDirectories = `
for name in lib log; do
	mkdir -p "$1/var/$name" "$1/var/.$name"
	mount -t overlay -o "lowerdir=/var/$name,upperdir=$1/var/$name,workdir=$1/var/.$name" overlay "/var/$name"
done
`

func (c *Cluster) startKubelet(n *Node, o ClusterOptions) error {
	var err error
	n.Kubeconfig, err = c.APIServer.KubeconfigFor("system:node:"+n.Name, "system:nodes")
	if err != nil {
		return err
	}
	cert, err := c.APIServer.pki.Issue("kubelet-"+n.Name, CertOptions{
		DNS:    []string{n.Name},
		IPs:    []net.IP{net.ParseIP(n.IP), net.IPv4(127, 0, 0, 1)},
		Server: true,
	})
	if err != nil {
		return err
	}
	dir := filepath.Join(n.Dir, "kubelet")
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	resolvConf := filepath.Join(n.Dir, "resolv.conf")
	if err := os.WriteFile(resolvConf, []byte("nameserver 127.0.0.1\n"), 0o600); err != nil {
		return err
	}
	config := fmt.Sprintf(kubeletConfig, n.IP, n.Containerd.Socket, resolvConf, c.APIServer.CAFile, cert.CertFile, cert.KeyFile)
	configFile := filepath.Join(n.Dir, "kubelet.yaml")
	if err := os.WriteFile(configFile, []byte(config), 0o600); err != nil {
		return err
	}
	n.Kubelet = NewProcess(Command{
		Name: "kubelet on " + n.Name,
		Path: filepath.Join(o.Binaries, "kubelet"),
		Args: []string{
			"--config=" + configFile,
			"--kubeconfig=" + n.Kubeconfig,
			"--hostname-override=" + n.Name,
			"--node-ip=" + n.IP,
			"--root-dir=" + dir,
			"--cert-dir=" + filepath.Join(dir, "pki"),
			"--v=2",
		},
		In: n.Host,
		// A kubelet exits if one of its parts fails to start, and relies on systemd to try again.
		Restarts: 3,
	})
	return n.Kubelet.Start()
}

// kubeletConfig also works on a machine with a nearly full disk, with swap, without
// systemd, or with control groups of version 1.
const kubeletConfig = `apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
address: %s
healthzBindAddress: 0.0.0.0
containerRuntimeEndpoint: unix://%s
resolvConf: %s
authentication: {anonymous: {enabled: false}, webhook: {enabled: true}, x509: {clientCAFile: %s}}
authorization: {mode: Webhook}
tlsCertFile: %s
tlsPrivateKeyFile: %s
cgroupDriver: cgroupfs
failCgroupV1: false
failSwapOn: false
makeIPTablesUtilChains: false
clusterDNS: [` + dnsAddress + `]
clusterDomain: cluster.local
nodeStatusUpdateFrequency: 5s
evictionHard: {memory.available: 50Mi, nodefs.available: 1%%, imagefs.available: 1%%, nodefs.inodesFree: 1%%}
imageGCHighThresholdPercent: 100
imageGCLowThresholdPercent: 99
`

// awaitPodCIDR waits until the controller manager has given the node addresses for pods.
func (c *Cluster) awaitPodCIDR(ctx context.Context, n *Node) (string, error) {
	var node struct {
		Spec struct {
			PodCIDR string `json:"podCIDR"`
		} `json:"spec"`
	}
	err := awaitReady(ctx, n.Kubelet, func(ctx context.Context) error {
		if err := c.APIServer.Get(ctx, "/api/v1/nodes/"+n.Name, &node); err != nil {
			return err
		}
		if node.Spec.PodCIDR == "" {
			return fmt.Errorf("%s has no addresses for pods", n.Name)
		}
		return nil
	})
	return node.Spec.PodCIDR, err
}

func (c *Cluster) startProxy(n *Node, o ClusterOptions) error {
	kubeconfig, err := c.APIServer.KubeconfigFor("system:kube-proxy")
	if err != nil {
		return err
	}
	config := fmt.Sprintf(proxyConfig, n.Name, kubeconfig, c.Network.PodCIDR())
	configFile := filepath.Join(n.Dir, "kube-proxy.yaml")
	if err := os.WriteFile(configFile, []byte(config), 0o600); err != nil {
		return err
	}
	n.Proxy = NewProcess(Command{
		Name: "kube-proxy on " + n.Name,
		Path: filepath.Join(o.Binaries, "kube-proxy"),
		Args: []string{"--config=" + configFile},
		In:   n.Host,
	})
	return n.Proxy.Start()
}

// proxyConfig has kube-proxy leave the limits of connection tracking alone, because they
// apply to this machine, too.
const proxyConfig = `apiVersion: kubeproxy.config.k8s.io/v1alpha1
kind: KubeProxyConfiguration
mode: nftables
hostnameOverride: %s
clientConnection: {kubeconfig: %s}
clusterCIDR: %s
healthzBindAddress: 0.0.0.0:10256
metricsBindAddress: 127.0.0.1:10249
conntrack: {maxPerCore: 0, min: 0, tcpEstablishedTimeout: 0s, tcpCloseWaitTimeout: 0s}
`

// awaitServices waits until kube-proxy has written its rules.
func (n *Node) awaitServices(ctx context.Context) error {
	return awaitReady(ctx, n.Proxy, answersOK(plainClient(), "http://"+n.IP+":10256/healthz"))
}

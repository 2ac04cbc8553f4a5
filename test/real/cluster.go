package real

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"time"

	"github.com/grapevine-mesh/grapevine/test/netsim"
)

// ClusterOptions says which cluster StartCluster starts. Binaries and Dir are required.
type ClusterOptions struct {
	Binaries   string // directory of etcd and the programs of Kubernetes
	Containerd string // path of the program; empty: from $PATH
	Dir        string // for files of the control plane
	EtcdDir    string // data directory of etcd, which then listens on the address of the control plane; empty: below Dir
	Nodes      int    // 0: one
	DNS        bool   // whether pods have cluster DNS
}

// leaseDuration is that of the scheduler and the controller manager. They exit if they lose their lease on a busy
// machine, and few tests restart them.
const leaseDuration = 90 * time.Second

// Cluster is a control plane on this machine with nodes that are hosts. This program can
// connect to the nodes and their pods, but not to cluster addresses of services.
type Cluster struct {
	*ControlPlane
	Network *netsim.Network // connects this machine and Nodes
	Nodes   []*Node
	DNS     *ClusterDNS // nil without ClusterOptions.DNS
}

// StartCluster returns when all nodes are Ready and services work on them. It needs root.
// The end of ctx interrupts the start, but does not stop a cluster that is up.
func StartCluster(ctx context.Context, o ClusterOptions) (*Cluster, error) {
	o.Nodes = max(o.Nodes, 1)
	c := &Cluster{}
	if err := c.start(ctx, o); err != nil {
		return nil, errors.Join(fmt.Errorf("starting a cluster: %w", err), c.Stop())
	}
	return c, nil
}

func (c *Cluster) start(ctx context.Context, o ClusterOptions) error {
	if o.Containerd == "" {
		var err error
		o.Containerd, err = exec.LookPath("containerd")
		if err != nil {
			return err
		}
	}
	if err := c.startHosts(ctx, o.Nodes); err != nil {
		return err
	}
	etcd := EtcdOptions{}
	if o.EtcdDir != "" {
		etcd.DataDir = func(int) string { return o.EtcdDir }
		etcd.Place = func(int) (string, *Host) { return c.Address(), nil }
	}
	var err error
	c.ControlPlane, err = StartControlPlane(ctx, ControlPlaneOptions{
		Binaries:      o.Binaries,
		Dir:           o.Dir,
		Address:       c.Address(),
		PodCIDR:       c.Network.PodCIDR().String(),
		Etcd:          etcd,
		LeaseDuration: leaseDuration,
	})
	if err != nil {
		return err
	}
	err = forEach(c.Nodes, func(n *Node) error { return c.startNode(ctx, n, o) })
	if err != nil {
		return err
	}
	if err := c.connectPods(ctx); err != nil {
		return err
	}
	if o.DNS {
		if err := c.startDNS(ctx); err != nil {
			return err
		}
	}
	return forEach(c.Nodes, func(n *Node) error {
		if err := c.AwaitNode(ctx, n); err != nil {
			return err
		}
		return n.awaitServices(ctx)
	})
}

// AwaitNode waits until a node is Ready. An error has the last output of its kubelet.
func (c *Cluster) AwaitNode(ctx context.Context, n *Node) error {
	return awaitReady(ctx, n.Kubelet, c.APIServer.nodeReady(n.Name))
}

func (c *Cluster) startHosts(ctx context.Context, count int) error {
	var err error
	c.Network, err = netsim.StartHosts(ctx, netsim.HostsOptions{Count: count, Uplink: true})
	if err != nil {
		return err
	}
	for i := range count {
		c.Nodes = append(c.Nodes, newNode(i, c.Network.Host(1+i)))
	}
	return nil
}

// Address is that of the control plane, in the network of the nodes.
func (c *Cluster) Address() string { return c.Network.Gateway().String() }

// connectPods adds routes to the pods of each node, on this machine and on all other nodes.
func (c *Cluster) connectPods(ctx context.Context) error {
	for _, to := range c.Nodes {
		route := []string{"route", "add", to.PodCIDR, "via", to.IP}
		if out, err := exec.CommandContext(ctx, "ip", route...).CombinedOutput(); err != nil {
			return fmt.Errorf("adding a route to the pods of %s: %w: %s", to.Name, err, out)
		}
		for _, from := range c.Nodes {
			if from == to {
				continue
			}
			if _, err := from.Run(ctx, "ip", route...); err != nil {
				return err
			}
		}
	}
	return nil
}

// Processes returns all processes of the cluster, to show their logs.
func (c *Cluster) Processes() []*Process {
	processes := c.ControlPlane.Processes()
	for _, n := range c.Nodes {
		processes = append(processes, n.Containerd.Process, n.Kubelet, n.Proxy)
	}
	return processes
}

// Stop stops the nodes at once, with all that runs on them, and then the control plane.
func (c *Cluster) Stop() error {
	errs := []error{forEach(c.Nodes, func(n *Node) error { return n.Stop() })}
	if c.DNS != nil {
		errs = append(errs, c.DNS.Stop())
	}
	if c.ControlPlane != nil {
		errs = append(errs, c.ControlPlane.Stop())
	}
	if c.Network != nil {
		errs = append(errs, c.Network.Stop())
	}
	return errors.Join(errs...)
}

package faults

import (
	"context"
	"slices"
	"testing"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/test/k3s"
	"github.com/grapevine-mesh/grapevine/test/kubeadm"
	"github.com/grapevine-mesh/grapevine/test/machine"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// inOtherClusters returns the faults that replace the cluster with three control plane nodes.
func (c *cluster) inOtherClusters(t *testing.T) []fault {
	faults, err := readFaults("single")
	try.Must(t, err)
	for i := range faults {
		faults[i].setUp = c.useSingleControlPlane
		faults[i].replacesCluster = true
	}
	return append(faults, c.stopK3sWorker())
}

// useSingleControlPlane replaces the cluster by one with a single control plane node, unless that has been done.
func (c *cluster) useSingleControlPlane(t *testing.T) {
	if c.Balancer == nil {
		return
	}
	try.Must(t, machine.OnEach(c.Nodes, (*machine.Machine).PowerOff))
	single, err := kubeadm.Start(c.test.Context(), kubeadm.Options{Workers: 2})
	try.Must(t, err)
	c.test.Cleanup(func() { try.Must(c.test, single.Stop()) })
	c.Cluster = single
	c.watch(c.Nodes, "node-2")
	try.Must(t, c.InstallGrapevine(t.Context()))
	machine.AwaitHealthy(t, c.Nodes)
}

func (c *cluster) stopK3sWorker() fault {
	var worker *machine.Machine
	stop := func(ctx context.Context, _ *cluster, _ string) error {
		_, err := worker.Type(ctx, "systemctl stop k3s-agent")
		return err
	}
	typeFirstStep := func(ctx context.Context, c *cluster, _ string) error {
		cause, err := c.firstCause(ctx)
		if err != nil {
			return err
		}
		_, err = worker.Type(ctx, cause.Next[0].Command)
		return err
	}
	return fault{
		Name:            "k3s-worker-stopped",
		Injected:        "in another cluster, which is shaped like k3s and has a server and a worker, the service k3s-agent is stopped",
		Cause:           []string{`^worker-1-1\|kubelet\|`},
		Inject:          script{stop},
		Heal:            script{typeFirstStep},
		setUp:           func(t *testing.T) { worker = c.replaceByK3s(t) },
		replacesCluster: true,
	}
}

// replaceByK3s switches off all nodes, and watches a new cluster instead. It returns the worker of that cluster.
func (c *cluster) replaceByK3s(t *testing.T) *machine.Machine {
	try.Must(t, machine.OnEach(c.Nodes, (*machine.Machine).PowerOff))
	site, err := k3s.Start(t.Context(), k3s.Options{Workers: 1})
	try.Must(t, err)
	t.Cleanup(func() { try.Must(t, site.Stop()) })
	cluster := site.Clusters[0]
	try.Must(t, cluster.InstallGrapevine(t.Context()))
	nodes := cluster.Machines()
	machine.AwaitHealthy(t, nodes)
	nodes[0].Await(t, "that all nodes have started", func(s *diagnosis.Status) bool { // until then, their problems are excused
		return !slices.ContainsFunc(s.Nodes, func(n diagnosis.Node) bool { return n.Maintenance != "" })
	})
	c.watch(nodes, nodes[0].Name)
	return nodes[1]
}

package faults

import (
	"context"
	"slices"
	"testing"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/test/k3s"
	"github.com/grapevine-mesh/grapevine/test/kubeadm"
	"github.com/grapevine-mesh/grapevine/test/machine"
)

// inOtherClusters returns the faults that replace the cluster with three control plane nodes.
func (c *cluster) inOtherClusters(t *testing.T) []fault {
	faults, err := readFaults("single")
	must(t, err)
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
	must(t, machine.OnEach(c.Nodes, (*machine.Machine).PowerOff))
	single, err := kubeadm.Start(c.test.Context(), kubeadm.Options{Workers: 2})
	must(t, err)
	c.test.Cleanup(func() { must(c.test, single.Stop()) })
	c.Cluster = single
	c.watch(c.Nodes, "node-2")
	must(t, c.InstallGrapevine(t.Context()))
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
	must(t, machine.OnEach(c.Nodes, (*machine.Machine).PowerOff))
	site, err := k3s.Start(t.Context(), k3s.Options{Workers: 1})
	must(t, err)
	t.Cleanup(func() { must(t, site.Stop()) })
	cluster := site.Clusters[0]
	must(t, cluster.InstallGrapevine(t.Context()))
	nodes := cluster.Machines()
	machine.AwaitHealthy(t, nodes)
	nodes[0].Await(t, "that all nodes have started", func(s *diagnosis.Status) bool { // until then, their problems are excused
		return !slices.ContainsFunc(s.Nodes, func(n diagnosis.Node) bool { return n.Maintenance != "" })
	})
	c.watch(nodes, nodes[0].Name)
	return nodes[1]
}

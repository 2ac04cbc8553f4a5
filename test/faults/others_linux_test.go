package faults

import (
	"testing"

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
	return faults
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

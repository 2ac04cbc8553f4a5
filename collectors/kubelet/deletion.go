package kubelet

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// deletion is that of a Node which this agent has read before. A Node that it has never read may be one that the
// kubelet cannot register.
type deletion struct {
	wasDrained bool   // the Node was cordoned, or marked for removal
	kubelet    string // the process that ran at that time; empty if none was found
}

// followDeletion is called with the error of each read of the Node. While the API server cannot be asked, a Node stays deleted.
func (c *checker) followDeletion(ctx context.Context, err error) {
	switch {
	case err == nil:
		c.deletion = nil
	case c.deletion != nil && c.hasKubeletRestarted():
		c.deletion = nil
		c.forgetNode()
	case c.deletion == nil && apierrors.IsNotFound(err) && !c.readAt.IsZero() && c.servesCluster(ctx):
		c.deletion = &deletion{wasDrained: isCordoned(&c.node), kubelet: c.findKubelet()}
	}
}

// hasKubeletRestarted reports whether the Node should exist again: a kubelet registers it at each start.
func (c *checker) hasKubeletRestarted() bool {
	running := c.findKubelet()
	return running != "" && running != c.deletion.kubelet
}

func (c *checker) findKubelet() string { return c.env.Files.HostNetworkProcesses("kubelet")["kubelet"] }

// servesCluster reports whether the server has an object that each cluster has. A proxy may answer "not found" to everything.
func (c *checker) servesCluster(ctx context.Context) bool {
	return c.api.Get(ctx, "/api/v1/namespaces/default/services/kubernetes", &corev1.Service{}) == nil
}

// reportDeletion gives the node the state that excuses all other problems, unless the deletion harms the cluster.
func (c *checker) reportDeletion(r *check.Report) {
	subject := c.nodeSubject(r)
	if c.deletion.wasDrained {
		r.State(check.Deleted)
		subject.Unknown("was deleted: its machine still runs, and is no longer checked").Is(fault.Removed)
		return
	}
	r.Fact(health.DeletedInService, "", "true")
	deleted := 1 + c.env.OthersWith(health.DeletedInService, "")
	if 2*deleted >= c.countNodes() {
		subject.Critical("was deleted without a drain: that is so for half of the nodes or more").Is(fault.Deleted).Breaks(fault.Overlay)
		return
	}
	r.State(check.Deleted)
	subject.Warning("was deleted without a drain: its machine still runs, and is no longer checked").Is(fault.Removed).Breaks(fault.Overlay)
}

// countNodes counts the running agents that have or had a Node.
func (c *checker) countNodes() int {
	if c.env.Facts == nil {
		return 1
	}
	return len(c.env.Facts(health.KubernetesNode))
}

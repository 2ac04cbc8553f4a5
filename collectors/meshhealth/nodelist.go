package meshhealth

import (
	"cmp"
	"context"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/grapevine-mesh/grapevine/internal/kube"
	"github.com/grapevine-mesh/grapevine/internal/kubestatus"
)

const (
	usualKubeletPort = 10250
	pagesPerRun      = 2
	// The Nodes are listed every minute, and less often if there are more than 200.
	minListInterval     = time.Minute
	listIntervalPerNode = 300 * time.Millisecond
)

// node is what is kept of a Node.
type node struct {
	name      string
	addresses []string
	address   string // at which it is probed; empty if it has none
	port      int    // of its kubelet
	state     kube.NodeState
	ready     corev1.NodeCondition
}

func summarizeNode(object *corev1.Node) (node, bool) {
	n := node{
		name:  object.Name,
		port:  cmp.Or(int(object.Status.DaemonEndpoints.KubeletEndpoint.Port), usualKubeletPort),
		state: kube.StateOf(object),
		ready: kubestatus.ReadyCondition(object),
	}
	for _, address := range object.Status.Addresses {
		n.addresses = append(n.addresses, address.Address)
		if address.Type == corev1.NodeInternalIP || address.Type == corev1.NodeExternalIP {
			n.address = cmp.Or(n.address, address.Address) // the kubelet lists its main address first
		}
	}
	return n, true
}

// refreshList reads the next pages if a new list is due. A long list is read over several runs.
func (c *comparison) refreshList(ctx context.Context, api kube.Getter, now time.Time) error {
	interval := max(minListInterval, time.Duration(len(c.list.Kept))*listIntervalPerNode)
	for page := 0; page < pagesPerRun && now.Sub(c.listedAt) >= interval; page++ {
		isLast, err := c.list.ReadPage(ctx, api)
		if err != nil {
			return fmt.Errorf("listing the Nodes: %w", err)
		}
		if isLast {
			c.listedAt = now
		}
	}
	if c.list.IsFull() {
		return fmt.Errorf("listing the Nodes: there are %d or more", c.list.Limit)
	}
	return nil
}

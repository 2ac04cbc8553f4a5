package component

import (
	"context"
	"errors"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/kube"
)

// serverPatience is longer than the restart of an API server usually takes.
const serverPatience = 30 * time.Second

// serverWatch compares the API server of a component with that of the kubelet.
type serverWatch struct {
	kubelet      *kube.Client // nil until it is needed
	refusedSince time.Time    // zero unless only the component's server refuses connections
}

// hasWrongServer reports whether the server in the component's own kubeconfig keeps refusing connections while that of
// the kubelet answers. err is the result of the last request. Such a component passes its health checks and does nothing.
func (c *checker) hasWrongServer(ctx context.Context, now time.Time, err error) bool {
	apiErr, _ := errors.AsType[*kube.Error](err)
	isRefused := apiErr != nil && apiErr.Form == fault.NotRunning
	usesOwnKubeconfig := c.hasKubeconfig && c.Kubeconfig == ""
	if !isRefused || !usesOwnKubeconfig || !c.kubeletReachesServer(ctx) {
		c.server.refusedSince = time.Time{}
		return false
	}
	if c.server.refusedSince.IsZero() {
		c.server.refusedSince = now
	}
	return now.Sub(c.server.refusedSince) >= serverPatience
}

func (c *checker) kubeletReachesServer(ctx context.Context) bool {
	if c.server.kubelet == nil {
		client, err := c.env.Kubernetes(kube.Options{})
		if err != nil {
			return false
		}
		c.server.kubelet = client
	}
	return c.server.kubelet.Ping(ctx) == nil
}

package agent

import (
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"github.com/grapevine-mesh/grapevine/internal/blocking"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/kube"
	"github.com/grapevine-mesh/grapevine/internal/nodefiles"
)

// installationInterval is how often the agent looks whether Kubernetes was installed or removed.
const installationInterval = time.Minute

// shareInstallation tells the other agents how Kubernetes was installed on this node, until ctx ends.
func (a *Agent) shareInstallation(ctx context.Context) {
	options := prometheus.GaugeOpts{Name: health.InstallationGauge, Help: "How Kubernetes was installed on the node; always 1."}
	gauge := promauto.With(a.forAgents).NewGaugeVec(options, nodefiles.InstallationLabels)
	var known nodefiles.Installation
	for {
		found, err := blocking.Try(func() (nodefiles.Installation, error) { return a.cfg.Paths.Installation(), nil }, nil)
		found.Pod = kube.IsInPod()
		if err == nil && found != known {
			gauge.Reset()
			gauge.WithLabelValues(found.LabelValues()...).Set(1)
			known = found
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(installationInterval):
		}
	}
}

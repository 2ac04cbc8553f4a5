package agent

import (
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"github.com/grapevine-mesh/grapevine/internal/base/beat"
	"github.com/grapevine-mesh/grapevine/internal/base/blocking"
	"github.com/grapevine-mesh/grapevine/internal/base/wake"
	"github.com/grapevine-mesh/grapevine/internal/distro"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/kube"
)

// installationInterval is how often the agent looks whether Kubernetes was installed or removed.
const installationInterval = time.Minute

// shareInstallation tells the other agents how Kubernetes was installed on this node, until ctx ends.
func (a *Agent) shareInstallation(ctx context.Context) {
	options := prometheus.GaugeOpts{Name: health.InstallationGauge, Help: "How Kubernetes was installed on the node; always 1."}
	gauge := promauto.With(a.forAgents).NewGaugeVec(options, distro.InstallationLabels)
	var known distro.Installation
	var caller blocking.Caller[installationReport]
	for {
		// Without a timeout: on a busy node, a late result is still right.
		found, err := caller.Do(ctx, func(step func(string)) (installationReport, error) { return a.readInstallation(ctx, step) })
		if err == nil && found.Installation != known {
			gauge.Reset()
			gauge.WithLabelValues(found.LabelValues()...).Set(1)
			known = found.Installation
		}
		if err == nil {
			a.installation.Store(&found.facts)
		}
		if !wake.Wait(ctx, beat.After(installationInterval)) {
			return
		}
	}
}

// installationReport is an installation, and what other agents learn about it.
type installationReport struct {
	distro.Installation
	facts health.Facts
}

func (a *Agent) readInstallation(ctx context.Context, step func(string)) (installationReport, error) {
	step("reading the files of the node")
	files, missed := a.cfg.Paths.Track()
	found := installationReport{Installation: files.Installation()}
	found.Pod = kube.IsInPod()
	found.facts = installationFacts(found.LabelValues())
	if found.Server {
		found.facts = append(found.facts, files.EtcdServerFacts()...)
	}
	found.facts = append(found.facts, a.endpoints.Facts(ctx, files.Optional(), found.Installation)...)
	if a.installation.Load() != nil { // what was found before holds
		return found, missed.Or(nil)
	}
	return found, nil
}

func installationFacts(values []string) (facts health.Facts) {
	for i, property := range distro.InstallationLabels {
		if values[i] != "" {
			facts = append(facts, health.Fact{Name: health.Installation, Subject: property, Value: values[i]})
		}
	}
	return facts
}

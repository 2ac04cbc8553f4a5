// Package runtimes is what the checks docker and cri have in common: whether a container
// runtime responds, is ready, and runs a container.
package runtimes

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/base/blocking"
	"github.com/grapevine-mesh/grapevine/internal/containers"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/node/nodepods"
)

// Settings are the settings of both checks.
type Settings struct {
	check.Timing `yaml:",inline"`
	Canary       Canary     `yaml:"canary"`
	Thresholds   Thresholds `yaml:"thresholds"`
}

// Thresholds are compared with what one run measures.
type Thresholds struct {
	Latency check.Latency `yaml:"latency"` // how long a status request may take; crictl gives up after 2 s
	Canary  check.Latency `yaml:"canary"`  // how long the test container may take; Kubernetes' objective for starting a whole pod is 5 s
}

// Defaults returns settings with which a runtime that hangs is reported within 14 s: the first run
// starts after up to 6 s, and the second one follows at once. Each of them waits for 3.6 s.
func Defaults() Settings {
	return Settings{
		Timing: check.Every(6*time.Second, 4*time.Second),
		Canary: Canary{
			Mode:     "auto",
			Interval: 5 * time.Minute,
			Image:    containers.DefaultImage,
			Command:  []string{"/grapevine", "canary"},
		},
		Thresholds: Thresholds{
			Latency: check.Latency{Warning: 2 * time.Second},
			Canary:  check.Latency{Warning: 10 * time.Second},
		},
	}
}

// Metrics are the metrics of one check.
type Metrics struct {
	*check.Metrics
	kind string // containers.Docker or containers.CRI

	up             *check.Metric
	latency        *check.Metric
	condition      *check.Metric // nil for Docker
	canarySuccess  *check.Metric
	canaryDuration *check.Metric
}

// NewMetrics declares the metrics for a kind of runtimes: containers.Docker or containers.CRI.
func NewMetrics(kind string) *Metrics {
	m := check.MetricsOf(kind)
	all := &Metrics{
		Metrics:        m,
		kind:           kind,
		up:             m.Gauge("up", "Whether the runtime responds.", "socket").Share(),
		latency:        m.Gauge("request_last_duration_seconds", "Time the last status request took; when it failed, the time until then.", "socket").Share(),
		canarySuccess:  m.Gauge("canary_success", "Whether the last canary, a small test container, succeeded. Absent where none runs.", "socket").Share(),
		canaryDuration: m.Gauge("canary_duration_seconds", "Time to create, run and remove the last canary, or until that failed.", "socket").Share(),
	}
	if kind == containers.CRI {
		all.condition = m.Gauge("condition", "Conditions that the runtime reports: 1 is met. The kubelet needs RuntimeReady and NetworkReady.", "socket", "condition")
	}
	return all
}

// StartRuntimes starts the check of the runtimes at some paths, which containers.Find describes.
func (s *Settings) StartRuntimes(env *check.Env, m *Metrics, paths ...check.Path) (check.Run, error) {
	stopped, stop := context.WithCancel(context.Background())
	env.Cleanup(stop)
	c := &checker{env: env, standalone: true}
	for _, path := range paths {
		found, err := containers.Find(m.kind, env.Files, string(path))
		if err != nil {
			return nil, err
		}
		env.Cleanup(func() { _ = found.Close() })
		c.runtimes = append(c.runtimes, &checkedRuntime{Runtime: found, settings: s, metrics: m, stopped: stopped, pods: env.Pods})
	}
	return c.run, nil
}

// checker is the running check.
type checker struct {
	env        *check.Env
	runtimes   []*checkedRuntime
	standalone bool // whether the node has never been part of a cluster
}

func (c *checker) run(ctx context.Context, r *check.Report) error {
	c.standalone = c.standalone && c.env.Files.Standalone()
	check.ForEach(c.runtimes, func(runtime *checkedRuntime) { runtime.check(ctx, r, c.standalone) })
	return nil
}

// checkedRuntime is one container runtime, with what earlier runs have found.
type checkedRuntime struct {
	containers.Runtime
	settings *Settings
	metrics  *Metrics
	pods     *nodepods.Index

	stopped    context.Context // ends when the check is stopped
	canary     blocking.Caller[struct{}]
	lastCanary atomic.Pointer[canaryResult] // nil if none has ended since the runtime responds
}

// check requests the status of the runtime and tests it with a container. A standalone node needs no
// pod network.
func (c *checkedRuntime) check(ctx context.Context, r *check.Report, standalone bool) {
	subject := r.About(c.Path(), "the container runtime at "+c.Path())
	start := time.Now()
	conditions, err := c.Status(ctx)
	took := time.Since(start)
	c.metrics.up.Bool(r, err == nil, c.Path())
	c.metrics.latency.Set(r, took.Seconds(), c.Path())
	if err != nil {
		c.lastCanary.Store(nil) // so that the next one runs as soon as the runtime responds
		failure := c.ExplainError(err, took)
		subject.Find(failure.Status, "%s: %s", failure.Summary, failure.Details).Is(failure.Form)
		return
	}
	subject.Took(took, c.settings.Thresholds.Latency, "takes %s to answer a status request")
	for _, condition := range conditions {
		c.metrics.condition.Bool(r, condition.Met, c.Path(), condition.Type)
		isNetwork := condition.Type == "NetworkReady"
		isUnneeded := isNetwork && standalone
		switch {
		case condition.Met || isUnneeded:
		case isNetwork:
			// A missing network plugin is no fault of the runtime, which may be needed to start it.
			subject.Critical("has no network for pods: %s", condition.Reason).Of(fault.OverlayKind).Is(fault.NoPlugin)
		default:
			subject.Critical("is not ready to run containers: %s", condition.Reason).Is(fault.FailsChecks)
		}
	}
	if c.settings.Canary.Mode != "never" {
		c.checkCanary(ctx, r, subject)
	}
}

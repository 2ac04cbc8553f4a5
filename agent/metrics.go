package agent

import (
	"cmp"
	"os"
	"path/filepath"
	"runtime"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"github.com/grapevine-mesh/grapevine/agent/inventory"
	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
)

// Metrics are the agent's own.
var Metrics = check.MetricsOf("")

var (
	reloadSuccessfulMetric = Metrics.Gauge("config_last_reload_successful", "Whether the configuration file was valid when it was last read.").Share()
	nodeInfoMetric         = Metrics.Gauge("node_info", "Kernel release, architecture and operating system of the node, and the version of its agent; always 1.", "kernel", "arch", "os", "version").Share()
	webInfoMetric          = Metrics.Gauge("web_info", "URL of the status page of the node, to which alerts link; always 1.", "url").Share()
	lastChangeMetric       = Metrics.Gauge("node_last_change_timestamp_seconds", "When the node was last changed, by its own clock; 0 if not in the last day.").Share()
	bootTimeMetric         = Metrics.Gauge("node_boot_timestamp_seconds", "When the node was booted, by its own clock.").Share()
)

func (a *Agent) newGauge(m *check.Metric, labels ...string) prometheus.Gauge {
	return promauto.With(a.shared).NewGaugeVec(prometheus.GaugeOpts{Name: m.Name, Help: m.Help}, m.Labels).WithLabelValues(labels...)
}

// exportNodeInfo sets the metrics that stay the same while the node is up.
func (a *Agent) exportNodeInfo() {
	kernel, _ := os.ReadFile(filepath.Join(a.cfg.Paths.Proc, "sys/kernel/osrelease"))
	a.newGauge(nodeInfoMetric, text.Clip(string(kernel), 100), runtime.GOARCH, cmp.Or(inventory.OperatingSystem(a.cfg.Paths), "unknown"), a.cfg.Version).Set(1)
	if booted := inventory.BootTime(a.cfg.Paths); !booted.IsZero() {
		a.newGauge(bootTimeMetric).Set(float64(booted.Unix()))
	}
}

// exportWebInfo needs the address that the mesh advertises.
func (a *Agent) exportWebInfo() {
	view := a.mesh.View()
	if self, _ := view.Node(view.Self); self.Member.Web != "" {
		a.newGauge(webInfoMetric, a.webScheme+"://"+self.Member.Web).Set(1)
	}
}

func (a *Agent) exportLastChange() {
	options := prometheus.GaugeOpts{Name: lastChangeMetric.Name, Help: lastChangeMetric.Help}
	promauto.With(a.shared).NewGaugeFunc(options, func() float64 { return float64(max(0, a.inventory.LastChange().Unix())) })
}

// Package exposition renders the metrics of the whole cluster for a scrape, as
// Prometheus text or OpenMetrics, compressed with gzip or zstd if the client
// accepts that.
//
// Each metric family appears once, with the series of all nodes, which have the
// label "node". The text comes from templates, which contain everything but the
// values. It is rendered in sections of about 256 kB, and compressed ones are
// cached until a node reports again. Gauges that are computed for each scrape,
// such as the age of each report, come last.
package exposition

import (
	"sync"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
	dto "github.com/prometheus/client_model/go"

	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

// NodeLabel is the label with the name of the node that a series is about.
const NodeLabel = "node"

// Options say what a scrape asks for.
type Options struct {
	Format   Format
	Encoding Encoding

	Nodes  []string // names; all nodes if empty
	Shard  Shard
	Checks []string // all metrics if empty; see selection

	// Timestamps adds to each sample the time at which the node reported it.
	Timestamps bool
	// Causes are the metric families in which the answering node names root causes.
	Causes []*dto.MetricFamily
}

// Renderer renders views of the cluster. Several goroutines may use it at once.
type Renderer struct {
	dropped *prometheus.GaugeVec
	size    atomic.Int64 // see Size

	mu    sync.Mutex // guards cache
	cache *cache     // nil if empty
}

// New returns a Renderer that registers its own metrics with reg.
func New(reg prometheus.Registerer) *Renderer {
	r := &Renderer{dropped: promauto.With(reg).NewGaugeVec(prometheus.GaugeOpts{
		Name: "grapevine_exposition_dropped_families",
		Help: "Metric families of nodes that were left out of the last response for the whole cluster, by reason: " +
			"type_conflict (most nodes give the name another type) or malformed.",
	}, []string{"reason"})}
	r.dropped.WithLabelValues("type_conflict")
	r.dropped.WithLabelValues("malformed")
	return r
}

// Size is the size of the last response with all metrics of the cluster or a shard, in
// bytes before compression; 0 before the first one.
func (r *Renderer) Size() int64 { return r.size.Load() }

// Render returns the response to a scrape.
func (r *Renderer) Render(v clusterview.View, o Options) (*Response, error) {
	r.currentCache().trim(v.Nodes)
	v.Nodes = o.selectNodes(v.Nodes)
	live, err := appendLive(make([]byte, 0, 1024+128*len(v.Nodes)), v, o)
	if err != nil {
		return nil, err
	}
	response := &Response{encoding: o.Encoding}
	if len(o.Nodes) == 0 && len(o.Checks) == 0 {
		response.size = &r.size
	}
	if o.Encoding == Identity {
		response.document = r.newDocument(v, o)
		response.live = live
	} else {
		response.reports = r.compressReports(v, o)
		response.end = response.reports.end(live, o.Encoding)
		response.setSize(response.reports.size + len(live))
	}
	return response, nil
}

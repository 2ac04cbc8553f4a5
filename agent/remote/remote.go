// Package remote sends the series of this node to long-term storage, by Prometheus remote write or to
// InfluxDB. While the storage is down, they wait on the disk.
package remote

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"path/filepath"
	"sync"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
	"github.com/prometheus/common/model"

	"github.com/grapevine-mesh/grapevine/internal/base/wake"
)

const (
	// interval is how often the series are read and sent.
	interval = 15 * time.Second
	// timeout is how long all requests to one receiver may take in an interval.
	timeout = 10 * time.Second
	// endTimeout is how long ending the series may take when the agent stops. If the disk hangs, storing
	// adds three seconds, and the agent has to end within five.
	endTimeout = 1500 * time.Millisecond
)

// Config is what a Writer needs.
type Config struct {
	PrometheusURLs []*url.URL     // such as http://prometheus:9090/api/v1/write
	InfluxDBURLs   []*url.URL     // such as http://influxdb:8086/write?db=grapevine
	Labels         model.LabelSet // added to every series, as external_labels of Prometheus
	Client         *http.Client   // must not follow redirects; may be nil without URLs
	Node           string
	Dir            string              // for what waits to be sent
	Gatherer       prometheus.Gatherer // of this node's series; go_* and process_* are not sent
	// StopsForGood is called when the agent stops. It reports whether the series of the node end with it.
	// Otherwise they continue after a restart.
	StopsForGood func(context.Context) bool
	Logger       log.Logger
	Registry     prometheus.Registerer
}

// Writer sends the series of this node to all receivers.
type Writer struct {
	client       *http.Client
	reader       *seriesReader
	targets      []*target
	stopsForGood func(context.Context) bool
}

// New returns a Writer that also sends what an earlier process has left on the disk.
func New(cfg Config) *Writer {
	waiting := promauto.With(cfg.Registry).NewGaugeVec(prometheus.GaugeOpts{
		Name: "grapevine_remote_waiting_batches",
		Help: "Batches of this node's series that wait because long-term storage does not accept them now. Every 15 seconds there is one for each 2,000 series.",
	}, []string{"target"})
	lost := promauto.With(cfg.Registry).NewCounterVec(prometheus.CounterOpts{
		Name: "grapevine_remote_lost_batches_total",
		Help: "Batches of this node's series that were lost: long-term storage refused them, or too many were waiting.",
	}, []string{"target"})

	lostSamples := promauto.With(cfg.Registry).NewCounterVec(prometheus.CounterOpts{
		Name: "grapevine_remote_lost_samples_total",
		Help: "Samples that were left out of batches because the storage has no form for them: InfluxDB cannot store NaN and infinity.",
	}, []string{"target"})

	w := &Writer{client: cfg.Client, reader: newSeriesReader(cfg), stopsForGood: cfg.StopsForGood}
	// The directory has the number of the URL and not its host, so that a corrected URL gets what waits.
	addTarget := func(u *url.URL, protocol protocol, dir string) {
		t := &target{
			protocol: protocol,
			queue:    &queue{dir: filepath.Join(cfg.Dir, dir), maxSize: maxWaiting, waiting: waiting.WithLabelValues(u.Host)},
			report: &report{
				lostBatches: lost.WithLabelValues(u.Host),
				lostSamples: lostSamples.WithLabelValues(u.Host),
				logger:      log.With(cfg.Logger, "target", u.Host, "queue", dir),
			},
		}
		if err := t.queue.open(); err != nil {
			level.Warn(cfg.Logger).Log("msg", "series that wait for long-term storage cannot be read", "err", err)
		}
		w.targets = append(w.targets, t)
	}
	for i, u := range cfg.PrometheusURLs {
		addTarget(u, &remoteWrite{endpoint: endpoint{url: u, client: cfg.Client}}, fmt.Sprintf("prometheus-%d", i+1))
	}
	for i, u := range cfg.InfluxDBURLs {
		addTarget(u, newInfluxDB(endpoint{url: u, client: cfg.Client}), fmt.Sprintf("influxdb-%d", i+1))
	}
	return w
}

// Run sends the series at each interval until ctx ends. Without URLs it returns at once.
func (w *Writer) Run(ctx context.Context) {
	if len(w.targets) == 0 {
		return
	}
	defer w.client.CloseIdleConnections()
	ticker := time.NewTicker(interval)
	defer ticker.Stop()
	for wake.Wait(ctx, ticker.C) {
		w.sendAll(ctx, time.Now())
	}
	w.endSeries(ctx)
}

// sendAll reads the series and sends them.
func (w *Writer) sendAll(ctx context.Context, now time.Time) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	w.deliver(ctx, w.reader.read(), now)
}

// endSeries ends all series in the storage if the agent does not come back. Otherwise they would seem to go on
// for five minutes.
func (w *Writer) endSeries(stopped context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(stopped), endTimeout)
	defer cancel()
	if w.stopsForGood(ctx) {
		w.deliver(ctx, w.reader.end(), time.Now())
	}
}

// deliver sends samples to all targets at the same time.
func (w *Writer) deliver(ctx context.Context, samples []sample, now time.Time) {
	var deliveries sync.WaitGroup
	for _, t := range w.targets {
		deliveries.Go(func() { t.deliver(ctx, samples, now) })
	}
	deliveries.Wait()
}

// Package web answers over HTTP: the status page with the runbooks, the metrics of
// the cluster and of this node, service discovery, the JSON that the command line
// reads, and the usual /-/ endpoints.
package web

import (
	"context"
	"encoding/json"
	"net"
	"net/http"
	"runtime/debug"
	"strings"
	"sync/atomic"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"
	"github.com/klauspost/compress/gzhttp"
	"github.com/klauspost/compress/gzip"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/agent/exposition"
	"github.com/grapevine-mesh/grapevine/agent/history"
	"github.com/grapevine-mesh/grapevine/agent/notify/alert"
	"github.com/grapevine-mesh/grapevine/agent/web/page"
	"github.com/grapevine-mesh/grapevine/internal/base/sharedcall"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

// Paths that the command line requests.
const (
	StatusPath       = "/api/v1/status"
	HistoryPath      = "/api/v1/history"
	ChangesPath      = "/api/v1/changes"
	DifferencesPath  = "/api/v1/differences"
	MeasurementsPath = "/measurements"
	ForgetPath       = "/-/forget"
	TestMessagePath  = "/-/test-message"
)

// Config is what the handlers need. Fields without a comment on their zero value
// are required.
type Config struct {
	Node string // this node's name

	View      func() clusterview.View
	Diagnosis Diagnosis
	History   History // nil: there is none
	Gate      Gate    // nil: there is none
	// Piece returns a part of the history for another node. Nil: there is none.
	Piece func(context.Context, history.Request) (history.Piece, error)
	// DialKeeper connects to a node that has the metrics of all nodes. Scrapes are
	// passed on to it while View is not complete. Nil: there is no such node.
	DialKeeper func(context.Context) (net.Conn, error)
	// Results returns the results of this node with all measured values. Nil: it has none.
	Results func() []health.Result
	// DialNode connects to another node, to ask it for its results. Nil: others cannot be asked.
	DialNode func(ctx context.Context, node string) (net.Conn, error)
	// Local gathers this node's own metrics, without the label node.
	Local    prometheus.Gatherer
	Renderer *exposition.Renderer
	// Timestamps adds to each sample of /metrics when it was taken.
	Timestamps bool

	// Stopping ends the updates of open pages when it is closed. Other requests are finished. Nil: never.
	Stopping <-chan struct{}
	// Ready returns why this node cannot answer for the cluster yet, or nil.
	Ready func() error
	// Reload reads the configuration again, or returns why it is rejected.
	Reload func() error
	// Forget makes all nodes remove one that is gone for good, or returns why not.
	Forget func(node string) error
	// Silences adds and ends silences.
	Silences Silences
	// SendTest sends a test message to all receivers of notifications, or returns why not.
	SendTest func(context.Context) ([]alert.Delivery, error)

	Logger   log.Logger
	Registry prometheus.Registerer // for the handlers' other metrics
	Shared   prometheus.Registerer // for the handlers' metrics that all nodes share
}

// Diagnosis is the status of the cluster with its causes, also as metrics.
type Diagnosis interface {
	Status() diagnosis.Status
	prometheus.Gatherer
}

// History is what has been wrong in the cluster.
type History interface {
	// Read returns events as a JSON array.
	Read(ctx context.Context, q history.Query) (json.RawMessage, error)
}

// server is the Config with the methods that answer requests.
type server struct {
	Config
	lastScrape atomic.Int64 // when this node last answered a cluster-wide scrape, in seconds since 1970
	openPages  openPages
	past       pastReader
	lookups    slots // see lookUp
	questions  slots
	reports    *sharedcall.Calls[*page.NodeReport]
	networks   *sharedcall.Calls[*page.Network]

	heldMemory   *fairLimit // of responses that are being sent, in bytes
	scrapeMemory *fairLimit // the same for scrapes of the whole cluster
	// A scrape of the whole cluster does not wait for those of parts.
	wholeCluster *sharedResponses
	parts        *sharedResponses
}

// New returns the handler for all clients, and the one for other nodes, which pass on scrapes to this one, and
// ask it for its measured values. It starts nothing.
func New(cfg Config) (all, passedOn http.Handler) {
	s := newServer(cfg)
	s.registerMetrics()
	return recoverPanics(s.limitRequests(s.routes()), cfg.Logger), recoverPanics(s.routesForNodes(), cfg.Logger)
}

func newServer(cfg Config) *server {
	return &server{
		Config:       cfg,
		openPages:    openPages{slots: make(chan struct{}, maxOpenPages)},
		past:         pastReader{history: cfg.History},
		heldMemory:   newFairLimit(maxHeldMemory),
		scrapeMemory: newFairLimit(maxScrapeMemory),
		questions:    make(slots, maxQuestions),
		lookups:      make(slots, 1),
		reports:      sharedcall.New[*page.NodeReport](answerLimits),
		networks:     sharedcall.New[*page.Network](answerLimits),
		wholeCluster: newSharedResponses(),
		parts:        newSharedResponses(),
	}
}

// scrapedTime is how long a scrape counts. It is longer than the usual intervals.
const scrapedTime = 5 * time.Minute

func (s *server) registerMetrics() {
	shared := promauto.With(s.Shared)
	shared.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "grapevine_web_cluster_scraped",
		Help: "1 if this node has answered a cluster-wide scrape in the last five minutes, else 0. One node is enough, or one for each Prometheus.",
	}, func() float64 {
		return health.BoolValue(time.Since(time.Unix(s.lastScrape.Load(), 0)) < scrapedTime)
	})
	shared.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "grapevine_web_cluster_response_bytes",
		Help: "Size of this node's last response for the whole cluster or a shard, before compression. Scrapers reject responses that are above their limit.",
	}, func() float64 { return float64(s.Renderer.Size()) })
}

func (s *server) routes() *http.ServeMux {
	duration := promauto.With(s.Registry).NewHistogramVec(prometheus.HistogramOpts{
		Name:    "grapevine_web_request_duration_seconds",
		Help:    "Time from reading an HTTP request's header to the end of the response, by path and status code.",
		Buckets: []float64{0.01, 0.1, 1, 10},
	}, []string{"handler", "code"})
	mux := http.NewServeMux()
	handle := func(pattern string, h http.HandlerFunc) {
		_, path, _ := strings.Cut(pattern, " ")
		path = strings.TrimSuffix(path, "{$}")
		mux.Handle(pattern, promhttp.InstrumentHandlerDuration(duration.MustCurryWith(prometheus.Labels{"handler": path}), h))
	}
	compress := newCompressor()
	pageSlots := make(slots, maxRenderings)
	historySlots := make(slots, maxHistories)
	limited := func(h http.HandlerFunc) http.HandlerFunc { return s.buffered(pageSlots.apply(compress(h))) }

	handle("GET /metrics", s.metrics)
	handle("GET /metrics/local", s.buffered(make(slots, 1).apply(compress(http.HandlerFunc(s.localMetrics)))))
	handle("GET /sd", limited(s.discovery))
	handle("GET "+StatusPath, limited(s.status))
	handle("GET "+HistoryPath, s.buffered(historySlots.apply(compress(http.HandlerFunc(s.history)))))
	handle("GET "+ChangesPath, s.buffered(historySlots.apply(compress(http.HandlerFunc(s.history)))))
	handle("GET "+DifferencesPath, limited(s.differences))
	handle("GET "+MeasurementsPath, s.buffered(make(slots, maxQuestions).apply(s.measurements)))
	handle("GET /-/healthy", s.healthy)
	handle("GET /-/ready", s.ready)
	handle("POST /-/reload", localOnly(s.reload))
	handle("POST "+ForgetPath, localOnly(s.forget))
	handle("POST "+SilencePath, localOnly(s.addSilence))
	handle("DELETE "+SilencePath, localOnly(s.endSilence))
	handle("POST "+TestMessagePath, localOnly(s.testMessage))
	handle("GET /{$}", s.askOthersFirst(readPageRequest, limited(s.statusPage)))
	handle("GET "+networkRoute, s.askOthersFirst(readNetworkRequest, limited(s.networkPage)))
	handle("GET /differences", limited(s.differencesPage))
	handle("GET /names", limited(s.names))
	handle("GET /history", s.buffered(historySlots.apply(compress(http.HandlerFunc(s.historyPage)))))
	handle("GET /report", s.buffered(historySlots.apply(compress(http.HandlerFunc(s.incidentReport)))))
	handle("GET /page/", limited(http.StripPrefix("/page", http.FileServerFS(page.Assets())).ServeHTTP))
	handle("GET /runbooks/{$}", limited(s.runbooks))
	handle("GET /runbooks/{name}", limited(s.runbook))
	if s.Gate != nil {
		canStop := s.buffered(make(slots, maxStopQuestions).apply(s.canStop))
		handle("GET "+CanStopPath, canStop)
		handle("GET "+canStopTextPath, canStop)
	}

	// Without a duration, which would be how long a page is open.
	mux.HandleFunc("GET /events", s.events)
	// Profiles take processor time.
	mux.Handle("/debug/pprof/", localOnly(http.DefaultServeMux.ServeHTTP))
	mux.HandleFunc("/debug/pprof/cmdline", refuseCommandLine)
	return mux
}

// newCompressor returns a function that makes a handler compress its responses for
// clients that accept that, unless they are compressed already.
func newCompressor() func(http.Handler) http.HandlerFunc {
	compress, err := gzhttp.NewWrapper(gzhttp.CompressionLevel(gzip.BestSpeed))
	if err != nil {
		panic(err) // the options above are constants
	}
	return compress
}

// recoverPanics logs a panic of h and closes the connection, so that no client takes a
// part of a response for all of it.
func recoverPanics(h http.Handler, logger log.Logger) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		defer func() {
			p := recover()
			if p == nil {
				return
			}
			if p != http.ErrAbortHandler { //nolint:errorlint // net/http compares it, too
				level.Error(logger).Log("msg", "Request panicked", "path", r.URL.Path, "panic", p, "stack", debug.Stack())
			}
			panic(http.ErrAbortHandler)
		}()
		h.ServeHTTP(w, r)
	})
}

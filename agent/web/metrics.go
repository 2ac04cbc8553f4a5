package web

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"

	"github.com/grapevine-mesh/grapevine/agent/exposition"
	"github.com/grapevine-mesh/grapevine/internal/base/hostaddr"
)

// metrics answers for the whole cluster, or for the part of it that the client selects.
func (s *server) metrics(w http.ResponseWriter, r *http.Request) {
	f, err := parseFilter(r)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), responseTimeout(r))
	defer cancel()
	r = r.WithContext(ctx)
	deadline, _ := ctx.Deadline()
	_ = http.NewResponseController(w).SetWriteDeadline(deadline) // fails only in tests, which have no connection
	onlyThisNode := slices.Equal(f.nodes, []string{s.Node})
	if s.DialKeeper == nil || onlyThisNode || s.lookUp(ctx).Complete {
		s.writeMetrics(w, r, f)
	} else {
		s.passOn(w, r, f)
	}
	if f.wholeCluster() && r.Method == http.MethodGet {
		s.lastScrape.Store(time.Now().Unix())
	}
}

// writeMetrics answers with the metrics that this node has.
func (s *server) writeMetrics(w http.ResponseWriter, r *http.Request, f filter) {
	format := exposition.Negotiate(r.Header.Get("Accept"))
	encoding := exposition.NegotiateEncoding(r.Header.Get("Accept-Encoding"))
	responses := s.parts
	memory := s.heldMemory
	if f.wholeCluster() && len(f.checks) == 0 {
		responses = s.wholeCluster
		memory = s.scrapeMemory
	}
	kind := responseKind{query: f.String(), format: format, encoding: encoding}
	response, err := responses.get(r.Context(), kind, func() (*exposition.Response, error) {
		return s.Renderer.Render(s.View(), exposition.Options{
			Format:     format,
			Encoding:   encoding,
			Nodes:      f.nodes,
			Shard:      f.shard,
			Checks:     f.checks,
			Timestamps: s.Timestamps,
			Causes:     s.causes(f),
		})
	})
	if err != nil && r.Context().Err() != nil {
		panic(http.ErrAbortHandler) // the client has gone, or does not wait any longer
	}
	if err != nil {
		level.Error(s.Logger).Log("msg", "Rendering the metrics failed", "err", err)
		http.Error(w, "internal error, see the log", http.StatusInternalServerError)
		return
	}
	defer responses.release(response)
	defer memory.share(hostaddr.Host(r.RemoteAddr), response.memory, interrupter(w))()

	w.Header().Set("Content-Type", format.ContentType())
	w.Header().Set("Vary", "Accept, Accept-Encoding")
	if encoding != exposition.Identity {
		w.Header().Set("Content-Encoding", encoding.String())
	}
	if err := response.Write(w); err != nil {
		level.Debug(s.Logger).Log("msg", "Scrape interrupted", "peer", r.RemoteAddr, "err", err)
		panic(http.ErrAbortHandler) // so that the client does not take a part of the response for all of it
	}
}

// causes returns the root causes as metrics, if they are selected.
func (s *server) causes(f filter) []*dto.MetricFamily {
	if !f.causes() {
		return nil
	}
	causes, err := s.Diagnosis.Gather()
	if err != nil {
		level.Warn(s.Logger).Log("msg", "Gathering the causes failed", "err", err)
	}
	return causes
}

// localMetrics answers for this node only, straight from its own registry.
func (s *server) localMetrics(w http.ResponseWriter, r *http.Request) {
	f, err := parseFilter(r)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	gatherers := prometheus.Gatherers{}
	selectsThisNode := len(f.nodes) == 0 || slices.Contains(f.nodes, s.Node)
	if selectsThisNode && f.shard.Has(s.Node) {
		gatherers = append(gatherers, exposition.Local(s.Local, s.Node, f.checks))
	}
	if f.causes() {
		gatherers = append(gatherers, s.Diagnosis)
	}
	var metrics prometheus.Gatherer = gatherers
	//nolint:staticcheck // promhttp selects the format in the same way
	if expfmt.NegotiateIncludingOpenMetrics(r.Header).FormatType() == expfmt.TypeOpenMetrics {
		metrics = exposition.ForOpenMetrics(gatherers)
	}
	promhttp.HandlerFor(metrics, promhttp.HandlerOpts{
		EnableOpenMetrics:  true,
		ErrorLog:           gatherErrorLog{s.Logger},
		ErrorHandling:      promhttp.ContinueOnError,
		DisableCompression: true,
	}).ServeHTTP(w, r)
}

// gatherErrorLog is the logger as promhttp expects it.
type gatherErrorLog struct{ log.Logger }

func (g gatherErrorLog) Println(v ...any) {
	level.Warn(g.Logger).Log("msg", "Gathering this node's metrics failed", "err", fmt.Sprint(v...))
}

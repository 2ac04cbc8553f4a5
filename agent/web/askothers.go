package web

import (
	"context"
	"errors"
	"net"
	"net/http"

	"github.com/grapevine-mesh/grapevine/agent/web/page"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// maxReports is how many other nodes get the report of this one at the same time.
const maxReports = 4

// routesForNodes are the paths that other nodes request through the mesh.
func (s *server) routesForNodes() *http.ServeMux {
	mux := http.NewServeMux()
	mux.HandleFunc("/", s.passedOn)
	mux.Handle("GET "+reportRoute, make(slots, maxReports).apply(s.report))
	mux.Handle("GET "+networkRoute, make(slots, 1).apply(s.networkForNodes))
	if s.Piece != nil {
		mux.Handle("GET "+pieceRoute, make(slots, maxHistories).apply(newCompressor()(http.HandlerFunc(s.piece))))
	}
	if s.Gate != nil {
		mux.HandleFunc("GET "+stateRoute, s.ownState)
	}
	return mux
}

// askOthersFirst asks the nodes that know what a page needs before h renders the page. So other pages need not wait.
func (s *server) askOthersFirst(read func(*http.Request) page.Request, h http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		asked := read(r)
		if isBrowser(r) || asked.View == page.NetworkView { // the text about a node has no measured values
			s.askOthers(r.Context(), asked)
		}
		h(w, r)
	}
}

// askOthers gets the answers of other nodes that the requested page needs. Rendering it finds them in memory.
func (s *server) askOthers(ctx context.Context, asked page.Request) {
	switch {
	case asked.View == page.NodeView && asked.OnlyNode != s.Node:
		_, _ = s.reportOf(ctx, asked.OnlyNode) // the page says why there is none
	case asked.View == page.NetworkView && s.DialKeeper != nil && !s.lookUp(ctx).Complete:
		_ = s.currentNetwork(ctx, asked.Pods)
	}
}

// reportRoute is where other nodes ask for the report.
const reportRoute = "/report"

func (s *server) report(w http.ResponseWriter, _ *http.Request) { writeJSON(w, s.ownReport()) }

func (s *server) ownReport() *page.NodeReport {
	var results []health.Result
	if s.Results != nil {
		results = s.Results()
	}
	view := s.View()
	node, _ := view.Node(s.Node)
	report := page.NewNodeReport(node, results)
	report.Facts.Pods = s.activePods()
	return report
}

// activePods returns the number of pods on this node, which frames do not have; nil if it is not known.
func (s *server) activePods() *int {
	families, _ := s.Local.Gather() // after an error it still has those of the other collectors
	for _, family := range families {
		if family.GetName() == "grapevine_pods_active" {
			return new(int(family.GetMetric()[0].GetGauge().GetValue()))
		}
	}
	return nil
}

// reportOf returns what a node says of itself. Nodes whose data does not arrive are not asked.
func (s *server) reportOf(ctx context.Context, node string) (*page.NodeReport, error) {
	if node == s.Node && s.Results != nil {
		return s.ownReport(), nil
	}
	view := s.lookUp(ctx)
	n, isKnown := view.Node(node)
	switch {
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case !isKnown:
		return nil, errors.New("it is not known")
	case !n.Up:
		return nil, errors.New("no data arrives from it")
	case s.DialNode == nil:
		return nil, errors.New("this node cannot ask others")
	}
	return s.reports.Get(ctx, node, func(ctx context.Context) (*page.NodeReport, error) {
		ctx, cancel := context.WithTimeout(ctx, askTimeout)
		defer cancel()
		if s.questions.acquire(ctx) != nil {
			return nil, errors.New("too many other nodes are being asked")
		}
		defer s.questions.release()
		report := &page.NodeReport{}
		dial := func(ctx context.Context) (net.Conn, error) { return s.DialNode(ctx, node) }
		if err := getFromNode(ctx, dial, reportRoute, report); err != nil {
			return nil, err
		}
		return report, nil
	})
}

// networkRoute is the address of the page, and where nodes ask others for what it shows.
const networkRoute = "/network"

func (s *server) networkForNodes(w http.ResponseWriter, r *http.Request) {
	view := s.View()
	if !view.Complete {
		http.Error(w, "this node does not have the metrics of all nodes", http.StatusServiceUnavailable)
		return
	}
	writeJSON(w, page.NewNetwork(&view, readNetworkRequest(r).Pods))
}

// currentNetwork returns what the page of the network shows now.
func (s *server) currentNetwork(ctx context.Context, pods bool) *page.Network {
	view := s.lookUp(ctx)
	if err := ctx.Err(); err != nil {
		return page.UnknownNetwork(pods, err)
	}
	if view.Complete || s.DialKeeper == nil {
		return page.NewNetwork(&view, pods)
	}
	path := networkRoute
	if pods {
		path += "?of=pods"
	}
	network, err := s.networks.Get(ctx, path, func(ctx context.Context) (*page.Network, error) {
		ctx, cancel := context.WithTimeout(ctx, askTimeout)
		defer cancel()
		network := &page.Network{}
		return network, getFromNode(ctx, s.DialKeeper, path, network)
	})
	if err != nil {
		return page.UnknownNetwork(pods, err)
	}
	return network
}

package web

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/agent/history"
	"github.com/grapevine-mesh/grapevine/agent/web/page"
	"github.com/grapevine-mesh/grapevine/alerts"
)

// readPageRequest reads the parameters of the pages of the cluster and of a node.
func readPageRequest(r *http.Request) page.Request {
	asked := page.Request{View: page.ClusterView, OnlyNode: nameParameter(r, "node"), Filter: nameParameter(r, "filter")}
	if asked.OnlyNode != "" {
		asked.View = page.NodeView
	}
	return asked
}

// readNetworkRequest reads the parameters of the page of the network.
func readNetworkRequest(r *http.Request) page.Request {
	return page.Request{View: page.NetworkView, Pods: r.URL.Query().Get("of") == "pods"}
}

// maxNodeName is the length of the longest names that Kubernetes allows. Longer ones
// would take memory, because a page repeats the name many times.
const maxNodeName = 253

// nameParameter returns a parameter of the request, cut to maxNodeName.
func nameParameter(r *http.Request, key string) string {
	name := r.URL.Query().Get(key)
	return name[:min(len(name), maxNodeName)]
}

// pageInput collects the data for a page that shows the present.
func (s *server) pageInput(ctx context.Context, asked page.Request) page.Input {
	var in page.Input
	switch asked.View {
	case page.ClusterView:
		in.Past = s.recentPast(ctx)
	case page.NodeView:
		in.Past = s.recentPast(ctx)
		in.Cluster = s.View()
		in.Report, in.ReportError = s.reportOf(ctx, asked.OnlyNode)
		if s.Gate != nil {
			in.CanStop = new(s.Gate.Estimate(asked.OnlyNode))
		}
	case page.NetworkView:
		in.Network = s.currentNetwork(ctx, asked.Pods)
	}
	in.Status = s.Diagnosis.Status() // last, so that an old one does not stay in memory while this waits
	return in
}

// writePage answers with HTML for browsers, and with text for curl.
func (s *server) writePage(w http.ResponseWriter, r *http.Request, asked page.Request, in page.Input) {
	code := http.StatusOK
	isAsked := func(n diagnosis.Node) bool { return n.Node == asked.OnlyNode }
	if asked.View == page.NodeView && !slices.ContainsFunc(in.Status.Nodes, isAsked) {
		code = http.StatusNotFound
	}
	if !isBrowser(r) {
		writeText(w, code, []byte(page.Text(asked, in)))
		return
	}
	html, err := page.HTML(asked, in)
	s.writeHTML(w, code, html, err)
}

// statusPage answers with the status of the cluster, or with ?node= of one node.
func (s *server) statusPage(w http.ResponseWriter, r *http.Request) {
	asked := readPageRequest(r)
	if !isBrowser(r) { // the text waits neither for the disk nor for other nodes
		s.writePage(w, r, asked, page.Input{Status: s.Diagnosis.Status()})
		return
	}
	s.writePage(w, r, asked, s.pageInput(r.Context(), asked))
}

// networkPage answers with which nodes reach each other.
func (s *server) networkPage(w http.ResponseWriter, r *http.Request) {
	asked := readNetworkRequest(r)
	s.writePage(w, r, asked, s.pageInput(r.Context(), asked))
}

// historyPage answers with what was wrong in a time.
func (s *server) historyPage(w http.ResponseWriter, r *http.Request) {
	asked, err := history.ParseRange(r.URL.Query(), history.EndOfMinute(s.Diagnosis.Status().Time), 24*time.Hour)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), history.MaxReadTime)
	defer cancel()
	query := history.Query{From: asked.From, To: asked.To, Node: nameParameter(r, "node"), Check: nameParameter(r, "check")}
	var in page.Input
	in.Past, err = s.past.read(ctx, newestPastAge)
	isCut := func(e history.Event) bool { return e.LacksEvents() }
	if slices.ContainsFunc(in.Past, isCut) { // a shorter time may fit into one answer
		in.Selected, err = s.past.query(ctx, query)
	}
	if err != nil {
		http.Error(w, "the history of "+s.Node+" cannot be read: "+err.Error(), http.StatusServiceUnavailable)
		return
	}
	in.Status = s.Diagnosis.Status()
	s.writePage(w, r, page.Request{View: page.HistoryView, Query: query}, in)
}

// differencesPage answers with how the nodes differ.
func (s *server) differencesPage(w http.ResponseWriter, r *http.Request) {
	s.writePage(w, r, page.Request{View: page.DifferencesView}, page.Input{Status: s.Diagnosis.Status(), Cluster: s.View()})
}

// names answers with the names of the nodes that a filter selects:
//
//	for node in $(curl -s 'node-1:9797/names?filter=critical'); do ssh $node uptime; done
func (s *server) names(w http.ResponseWriter, r *http.Request) {
	writeText(w, http.StatusOK, []byte(page.Names(s.Diagnosis.Status(), nameParameter(r, "filter"))))
}

// runbooks answers with the index of runbooks.
func (s *server) runbooks(w http.ResponseWriter, r *http.Request) {
	s.writePage(w, r, page.Request{View: page.RunbooksView}, page.Input{Status: s.Diagnosis.Status()})
}

// runbook answers with HTML for browsers, and for curl with the Markdown that the runbook
// is written in.
func (s *server) runbook(w http.ResponseWriter, r *http.Request) {
	name := strings.TrimSuffix(r.PathValue("name"), ".md") // runbooks link to each other's files
	text, err := alerts.Runbook(name)
	if err != nil {
		http.NotFound(w, r)
		return
	}
	if !isBrowser(r) {
		writeText(w, http.StatusOK, []byte(text))
		return
	}
	html, err := page.Runbook(name, text)
	s.writeHTML(w, http.StatusOK, html, err)
}

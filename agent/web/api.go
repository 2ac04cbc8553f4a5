package web

import (
	"errors"
	"io"
	"net/http"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/history"
	"github.com/grapevine-mesh/grapevine/agent/report"
	"github.com/grapevine-mesh/grapevine/agent/web/page"
	"github.com/grapevine-mesh/grapevine/internal/base/hostaddr"
	"github.com/grapevine-mesh/grapevine/internal/view/change"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

// measurements answers with the measured values of node=, which is asked through the mesh.
func (s *server) measurements(w http.ResponseWriter, r *http.Request) {
	answer, err := s.reportOf(r.Context(), nameParameter(r, "node"))
	if err != nil {
		http.Error(w, "cannot ask the node: "+err.Error(), http.StatusServiceUnavailable)
		return
	}
	measured := []report.Measurement{}
	for _, result := range answer.Results {
		if text := page.DescribeMeasures(result.Measured); text != "" {
			measured = append(measured, report.Measurement{Check: result.Check, Subject: result.Subject, Text: text})
		}
	}
	writeJSON(w, measured)
}

func (s *server) differences(w http.ResponseWriter, _ *http.Request) {
	writeJSON(w, change.Differences(s.View().Nodes))
}

var errNoHistory = errors.New("there is no history")

// history answers with what has been wrong, or was changed: since= as a duration, or from= and to=; node=, check=;
// summary=true.
func (s *server) history(w http.ResponseWriter, r *http.Request) {
	parameters := r.URL.Query()
	asked, err := history.ParseRange(parameters, time.Now(), time.Hour)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	if s.History == nil {
		http.Error(w, errNoHistory.Error(), http.StatusServiceUnavailable)
		return
	}
	events, err := s.History.Read(r.Context(), history.Query{
		From:    asked.From,
		To:      asked.To,
		Node:    parameters.Get("node"),
		Check:   parameters.Get("check"),
		Summary: parameters.Get("summary") == "true",
		Changes: r.URL.Path == ChangesPath,
	})
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	writeBody(w, http.StatusOK, "application/json", events) // encoding them again would make two copies
	_, _ = io.WriteString(w, "\n")
}

// TargetGroup is one entry of Prometheus' HTTP service discovery.
type TargetGroup struct {
	Targets []string          `json:"targets"` // host:port
	Labels  map[string]string `json:"labels"`  // the node, the version of its agent, and the path to scrape
}

// discovery lists the nodes for a Prometheus that scrapes each by itself.
func (s *server) discovery(w http.ResponseWriter, _ *http.Request) {
	groups := []TargetGroup{} // never null: an empty list is an answer
	view := s.View()
	self, _ := view.Node(s.Node)
	isLocalCluster := hostaddr.IsLoopback(self.Member.Web)
	for i := range view.Nodes {
		n := &view.Nodes[i]
		if n.Member.Web == "" || !mayAnswer(n) {
			continue
		}
		// Prometheus would reach this node instead of the other one, unless all agents are on one host.
		if hostaddr.IsLoopback(n.Member.Web) && !isLocalCluster {
			continue
		}
		groups = append(groups, TargetGroup{
			Targets: []string{n.Member.Web},
			Labels: map[string]string{
				// Each node has to give its own metrics only, not those of the cluster.
				"__metrics_path__":         "/metrics/local",
				"__meta_grapevine_node":    n.Name,
				"__meta_grapevine_version": n.Member.Version,
			},
		})
	}
	writeJSON(w, groups)
}

// mayAnswer reports whether the agent of a node may be reachable: that is so if the mesh
// says it, or if its data arrives.
func mayAnswer(n *clusterview.Node) bool {
	if n.Member.State == clusterview.Left {
		return false
	}
	return n.Member.State == clusterview.Alive || n.Up
}

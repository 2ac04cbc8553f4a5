package web

import (
	"errors"
	"net/http"
	"net/netip"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/agent/history"
	"github.com/grapevine-mesh/grapevine/internal/clusterview"
)

// currentStatus returns the status of the cluster, with its history if there is one.
func (s *server) currentStatus() diagnosis.Status {
	status := s.Diagnosis.Status()
	if s.History != nil {
		s.History.Annotate(&status)
	}
	return status
}

func (s *server) status(w http.ResponseWriter, _ *http.Request) { writeJSON(w, s.currentStatus()) }

var errNoHistory = errors.New("there is no history")

// history answers with what has been wrong: since= as a duration, or from= and to=; node=, check=.
func (s *server) history(w http.ResponseWriter, r *http.Request) {
	parameters := r.URL.Query()
	asked, err := parseTimeRange(parameters, time.Now(), time.Hour)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	if s.History == nil {
		http.Error(w, errNoHistory.Error(), http.StatusServiceUnavailable)
		return
	}
	events, err := s.History.Read(r.Context(), history.Query{
		From:  asked.From,
		To:    asked.To,
		Node:  parameters.Get("node"),
		Check: parameters.Get("check"),
	})
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	writeJSON(w, events)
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
	isLocalCluster := isLoopback(self.Member.Web)
	for i := range view.Nodes {
		n := &view.Nodes[i]
		if n.Member.Web == "" || !mayAnswer(n) {
			continue
		}
		// Prometheus would reach this node instead of the other one, unless all agents are on one host.
		if isLoopback(n.Member.Web) && !isLocalCluster {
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

// isLoopback reports whether host:port can be reached from its own host only.
func isLoopback(address string) bool {
	parsed, err := netip.ParseAddrPort(address)
	return err == nil && parsed.Addr().Unmap().IsLoopback()
}

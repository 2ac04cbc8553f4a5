package web

import (
	"context"
	"errors"
	"net/http"

	"github.com/grapevine-mesh/grapevine/agent/history"
	"github.com/grapevine-mesh/grapevine/agent/report"
	"github.com/grapevine-mesh/grapevine/agent/web/page"
)

// incidentReport answers with the incident that at= and cause= choose: as HTML for browsers, and else as Markdown.
func (s *server) incidentReport(w http.ResponseWriter, r *http.Request) {
	status := s.Diagnosis.Status()
	now := status.Time
	choice := report.Choice{Cause: r.URL.Query().Get("cause")}
	if written := r.URL.Query().Get("at"); written != "" {
		var err error
		if choice.At, err = history.ParseTime(written, now); err != nil {
			http.Error(w, "at="+err.Error(), http.StatusBadRequest)
			return
		}
	}
	ctx, cancel := context.WithTimeout(r.Context(), history.MaxReadTime)
	defer cancel()
	read := func(asked history.Range) ([]history.Event, error) {
		if asked.From.IsZero() {
			return s.past.read(ctx, newestPastAge)
		}
		return s.past.query(ctx, history.Query{From: asked.From, To: asked.To})
	}
	written, err := report.Incident(report.Source{Cluster: status.ClusterName(), Node: s.Node, Now: now, Read: read}, choice)
	switch {
	case errors.Is(err, report.ErrNoIncident):
		http.Error(w, err.Error(), http.StatusNotFound)
	case err != nil:
		http.Error(w, "the history of "+s.Node+" cannot be read: "+err.Error(), http.StatusServiceUnavailable)
	case isBrowser(r):
		html, err := page.Report(written)
		s.writeHTML(w, http.StatusOK, html, err)
	default:
		writeText(w, http.StatusOK, []byte(written.Markdown))
	}
}

// Package page renders the status pages, as HTML for browsers and as text for curl. It does no I/O: package web
// reads a Request, collects the Input, and sends what HTML, Text or Parts return.
package page

import (
	"bytes"
	"strings"

	"github.com/grapevine-mesh/grapevine/agent/canstop"
	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/agent/history"
	"github.com/grapevine-mesh/grapevine/agent/report"
	"github.com/grapevine-mesh/grapevine/agent/screen"
	"github.com/grapevine-mesh/grapevine/alerts"
	"github.com/grapevine-mesh/grapevine/internal/view/change"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

// Input is the data from which pages are made. Only Status is required for all of them.
type Input struct {
	Status   diagnosis.Status
	Past     []history.Event // of the last 30 days; nil: they cannot be read now
	Selected []history.Event // for HistoryView: the events of its query; nil: Past has them all

	Cluster     clusterview.View // for NodeView and DifferencesView
	Report      *NodeReport      // for NodeView; nil: the node has not answered
	ReportError error            // why Report is nil
	CanStop     *canstop.Answer  // for NodeView; may be nil
	Network     *Network         // for NetworkView
}

// HTML returns a page for browsers.
func HTML(asked Request, in Input) ([]byte, error) {
	name := "page"
	if asked.View == RunbooksView {
		name = "runbooks"
	}
	return execute(name, newPageData(asked, in))
}

// Text returns a page for terminals. For the cluster and for a node, it is what grapevine status prints.
func Text(asked Request, in Input) string {
	switch asked.View {
	case NodeView:
		status := statusOf(in.Status, asked.OnlyNode)
		return report.ResultsText(&status)
	case NetworkView:
		return newNetworkPage(in.Network).text()
	case HistoryView:
		return newPageData(asked, in).Past.text(in.Status.Node)
	case DifferencesView:
		return report.Differences(screen.Screen{}, change.Differences(in.Cluster.Nodes))
	case RunbooksView:
		return strings.Join(alerts.Names(), "\n") + "\n"
	}
	return report.Text(&in.Status)
}

// Part is an element that an open page replaces when it has changed.
type Part struct {
	ID   string
	HTML string
}

// Parts returns all parts of a page, always in the same order.
func Parts(asked Request, in Input) (parts []Part, err error) {
	data := newPageData(asked, in)
	for _, id := range []string{"title", "summary", "seen", "answer", "nodes", "facts"} {
		html, err := execute(id, data)
		if err != nil {
			return nil, err
		}
		parts = append(parts, Part{ID: id, HTML: string(html)})
	}
	return parts, nil
}

func execute(template string, data any) ([]byte, error) {
	var html bytes.Buffer
	err := pageTemplate().ExecuteTemplate(&html, template, data)
	return html.Bytes(), err
}

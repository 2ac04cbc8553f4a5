package page

import (
	"bytes"
	"html/template"

	"github.com/yuin/goldmark"

	"github.com/grapevine-mesh/grapevine/agent/report"
)

// reportPage is what the template of a report shows.
type reportPage struct {
	Request
	report.IncidentReport
	HTML        template.HTML
	HistoryLink string
}

// Report returns the report of an incident as a page for browsers.
func Report(written report.IncidentReport) ([]byte, error) {
	var html bytes.Buffer
	if err := goldmark.Convert([]byte(written.Markdown), &html); err != nil {
		return nil, err
	}
	return execute("report", reportPage{
		Request:        Request{View: HistoryView},
		IncidentReport: written,
		HTML:           template.HTML(html.String()), // safe: goldmark leaves out raw HTML
		HistoryLink:    historyLink(timeRange(written.Time).withMargin(), "", ""),
	})
}

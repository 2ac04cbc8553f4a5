package web

import (
	"context"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/agent/history"
	"github.com/grapevine-mesh/grapevine/agent/web/webtest"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

const hostileName = "\"'><script>alert(1)</script>\r\n<img src=x onerror=alert(1)>"

// hostileHistory has events of a node that sends HTML.
type hostileHistory struct{}

func (hostileHistory) Read(context.Context, history.Query) (json.RawMessage, error) {
	span := diagnosis.Span{Status: health.Critical, From: time.Now().Add(-time.Hour)}
	var events []history.Event
	for _, kind := range []string{history.Cause, history.Group} {
		events = append(events, history.Event{Span: span, Kind: kind, ID: kind + hostileName, Text: hostileName + "; " + hostileName, Nodes: []string{hostileName}, Check: hostileName})
	}
	return json.Marshal(events)
}

// Names, texts and measured values come from other nodes.
func TestAllPagesEscape(t *testing.T) {
	cfg := configFor(webtest.Cluster{Nodes: 6, Deaf: "b-01"}, "a-01")
	view := cfg.View
	cfg.View = func() clusterview.View {
		v := view()
		v.Nodes[0].Member.Tags["zone"] = hostileName
		v.Nodes[0].Member.Web = "javascript:alert(1)"
		return v
	}
	cfg.Results = func() []health.Result {
		measured := health.Measure{What: hostileName, Value: 1, Warning: 2, Unit: hostileName}
		return []health.Result{
			{Check: hostileName, Subject: hostileName, Reason: hostileName, Status: health.Critical},
			{Check: "disk", Subject: hostileName, Measures: []health.Measure{measured}},
		}
	}
	cfg.History = hostileHistory{}
	h := newHandler(cfg)
	for _, target := range []string{"/?node=a-01", "/network", "/history?since=2h&node=%22%3E%3Cscript%3E", "/history?since=2h", "/report"} {
		w := request(h, "GET", target, "Accept", "text/html")
		if body := w.Body.String(); strings.Contains(body, "<script>alert") || strings.Contains(body, "<img") || w.Code != 200 {
			t.Errorf("%s: %d %s", target, w.Code, body)
		}
		readPage(t, w) // fails if there is a script or a style in the page
	}
}

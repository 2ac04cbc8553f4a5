package web

import (
	"context"
	"encoding/json"
	"os"
	"strings"
	"testing"

	"github.com/grapevine-mesh/grapevine/agent/history"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// savedHistory always returns the events of testdata/history.json.
type savedHistory struct{}

func (savedHistory) Read(context.Context, history.Query) (json.RawMessage, error) {
	return os.ReadFile("testdata/history.json")
}

func TestHistoryPage(t *testing.T) {
	cfg, _ := testConfig()
	cfg.Diagnosis = loadStatus(t, "recorded")
	cfg.History = savedHistory{}
	h := newHandler(cfg)
	for _, tc := range []struct {
		name     string
		query    string
		contains []string
		lacks    string
	}{
		{
			"last night", "?from=2026-12-21+18:00&to=2026-12-22T08:00",
			[]string{
				"Cause Dec 22 01:38 to 03:01 UTC, 83 min /var/lib/containerd is full on 3 nodes",
				"3 nodes 01:38 to 03:01 83 min",
				"4 problems at the same time",
				"node-2 02:22 to 03:04 42 min",
				"Without a known cause warning Cluster DNS answers after 0.9 s 3 nodes 20:32 to 20:43 11 min",
			},
			"causes in",
		},
		{
			"30 days", "?since=30d",
			[]string{"6 causes in 30 days", "Cluster DNS does not answer 6 nodes Dec 13 11:02 23 min (2×)", "No agent is known to have recorded Dec 10 10:00 to 15:00 UTC"},
			"No cause",
		},
		{"a node", "?since=30d&node=cp-1", []string{"Causes on cp-1,", "3 causes", "cp-1 is unreachable"}, "node-3 is unreachable"},
		{"a check", "?since=30d&check=clock", []string{"No cause known check clock,", "No time service"}, "DNS answers"},
		{"a quiet day", "?from=2026-12-20&to=2026-12-21", []string{"Nothing was wrong"}, "Where"},
		{"a day without an agent", "?from=2026-12-10+11:00&to=2026-12-10+12:00", []string{"Nothing is recorded as wrong"}, "Where"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			text := readPage(t, request(h, "GET", "/history"+tc.query, "Accept", "text/html"))
			expectText(t, text, tc.contains, tc.lacks)
		})
	}
}

func TestHistoryAsText(t *testing.T) {
	cfg, _ := testConfig()
	cfg.Diagnosis = loadStatus(t, "recorded")
	cfg.History = savedHistory{}
	h := newHandler(cfg)
	got := request(h, "GET", "/history?from=2026-12-22T02:00&to=2026-12-22T04:00&node=node-2").Body.String()
	want := `/var/lib/containerd is full on 3 nodes
Dec 22 01:38 to 03:01 UTC, 83 min, as etcd-1 has recorded it

WHEN                   LASTED  STATUS    WHAT                                            WHERE
Dec 22 01:38 to 03:01  83 min  critical  /var/lib/containerd is full on 3 nodes          3 nodes
02:15 to 02:59         44 min  warning     Kubelets report disk pressure and evict pods  3 nodes
02:17 to 03:03         46 min  critical    Containers do not start                       3 nodes
02:22 to 03:04         42 min  critical    kube-proxy is not running                     node-2
02:24 to 03:04         40 min  critical    Services cannot be reached from node-2        node-2
`
	if got != want {
		t.Errorf("got\n%s", got)
	}
	for _, target := range []string{"/history?from=yesterday", "/history?since=-1h", "/history?from=2026-12-22&to=2026-12-21", "/api/v1/history?to=x"} {
		if w := request(h, "GET", target); w.Code != 400 {
			t.Errorf("%s: %d %s", target, w.Code, w.Body)
		}
	}
}

// The page of a healthy cluster leads to what was wrong last.
func TestLastCause(t *testing.T) {
	cfg, _ := testConfig()
	a := loadStatus(t, "recorded")
	a.status.Status = health.OK
	a.status.Causes = nil
	cfg.Diagnosis = a
	cfg.History = savedHistory{}
	body := request(newHandler(cfg), "GET", "/", "Accept", "text/html").Body.String()
	if !strings.Contains(body, `<a href="history?from=2026-12-22&#43;01%3A17&amp;to=2026-12-22&#43;03%3A22">/var/lib/containerd is full on 3 nodes</a>`) {
		t.Error(body[:min(len(body), 4000)])
	}
}

// crowdedHistory has too many events for one answer, unless the query names a node.
type crowdedHistory struct{ savedHistory }

func (h crowdedHistory) Read(ctx context.Context, q history.Query) (json.RawMessage, error) {
	if q.Node != "" {
		return h.savedHistory.Read(ctx, q)
	}
	return json.RawMessage(`[{"kind": "missing", "status": "unknown", "from": "2026-12-01T00:00:00Z", "to": "2026-12-20T00:00:00Z", "text": "too many"}]`), nil
}

func TestIncompleteHistory(t *testing.T) {
	cfg, _ := testConfig()
	cfg.Diagnosis = loadStatus(t, "recorded")
	cfg.History = crowdedHistory{}
	h := newHandler(cfg)
	notice := []string{"Incomplete from 2026-12-01 00:00 to 2026-12-20 00:00 UTC: too many."}
	expectText(t, readPage(t, request(h, "GET", "/history?since=30d", "Accept", "text/html")), notice, "No problem")
	expectText(t, request(h, "GET", "/history?since=30d").Body.String(), notice, "Nothing was wrong")
	expectText(t, request(h, "GET", "/history?since=30d&node=cp-1").Body.String(), []string{"cp-1 is unreachable"}, "Incomplete")
}

// unscannedHistory has a node that cannot scan a directory.
type unscannedHistory struct{}

func (unscannedHistory) Read(context.Context, history.Query) (json.RawMessage, error) {
	return json.RawMessage(`[{"kind": "missing", "subject": "changes", "nodes": ["cp-1"], "status": "unknown",
		"from": "2026-12-01T00:00:00Z", "to": "2026-12-20T00:00:00Z", "text": "changes in /opt are not known"}]`), nil
}

func TestUnknownChangesLeaveProblemsCertain(t *testing.T) {
	cfg, _ := testConfig()
	cfg.Diagnosis = loadStatus(t, "recorded")
	cfg.History = unscannedHistory{}
	h := newHandler(cfg)
	notice := []string{"Nothing was wrong", "Incomplete from 2026-12-01 00:00 to 2026-12-20 00:00 UTC: changes in /opt are not known."}
	expectText(t, readPage(t, request(h, "GET", "/history?since=30d", "Accept", "text/html")), notice, "The history is incomplete")
	expectText(t, request(h, "GET", "/history?since=30d").Body.String(), notice, "The history is incomplete")
	expectText(t, request(h, "GET", "/history?since=30d&node=cp-2").Body.String(), nil, "Incomplete")
}

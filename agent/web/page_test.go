package web

import (
	"encoding/json"
	"fmt"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	dto "github.com/prometheus/client_model/go"
	"golang.org/x/net/html"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/agent/report"
	"github.com/grapevine-mesh/grapevine/agent/web/page"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

// savedDiagnosis always returns the same status, until a test sets another one.
type savedDiagnosis struct {
	mu      sync.Mutex // guards status while a handler runs
	status  diagnosis.Status
	Results []health.Result // of the node that ?node= asks for
}

func (a *savedDiagnosis) Status() diagnosis.Status {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.status
}

func (*savedDiagnosis) Gather() ([]*dto.MetricFamily, error) { return nil, nil }

// loadStatus reads a status from testdata. The file of a large cluster does not have all
// of its nodes: the others are added.
func loadStatus(t testing.TB, name string) *savedDiagnosis {
	t.Helper()
	data, err := os.ReadFile("testdata/" + name + ".json")
	if err != nil {
		t.Fatal(err)
	}
	var a savedDiagnosis
	if err := json.Unmarshal(data, &a.status); err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(data, &a); err != nil {
		t.Fatal(err)
	}
	s := &a.status
	for i := len(s.Nodes); i < s.Partition.Known; i++ {
		zone := "abc"[3*i/s.Partition.Known:][:1]
		n := diagnosis.Node{
			Node:       fmt.Sprintf("%s-%03d", zone, i%(s.Partition.Known/3+1)+1),
			Zone:       "eu-1" + zone,
			Up:         true,
			AgeSeconds: new(2.0),
			Version:    "1.4.0",
			Web:        "10.0.0.1:9797",
		}
		for _, c := range s.Causes {
			if slices.Contains(c.Nodes, n.Node) {
				n.Status = c.Status
				n.Checks = map[string]health.Status{c.Check: c.Status}
			}
		}
		s.Nodes = append(s.Nodes, n)
	}
	return &a
}

// getAsBrowser requests a page as a browser does.
func getAsBrowser(t testing.TB, a *savedDiagnosis, target string) *httptest.ResponseRecorder {
	t.Helper()
	cfg, _ := testConfig()
	cfg.Diagnosis = a
	cfg.View = func() clusterview.View {
		return clusterview.View{Nodes: []clusterview.Node{{Name: "cp-1", Snapshot: &health.Snapshot{Results: a.Results}}}}
	}
	return request(newHandler(cfg), "GET", target, "Accept", "text/html,application/xhtml+xml")
}

// expectText fails unless the text of a page has all of contains, and not lacks.
func expectText(t *testing.T, text string, contains []string, lacks string) {
	t.Helper()
	for _, want := range contains {
		if !strings.Contains(text, want) {
			t.Errorf("lacks %q", want)
		}
	}
	if strings.Contains(text, lacks) {
		t.Errorf("contains %q", lacks)
	}
	if t.Failed() {
		t.Log(text)
	}
}

// readPage returns the text of a page, and fails the test if contentPolicy would block a
// part of it.
func readPage(t *testing.T, w *httptest.ResponseRecorder) string {
	t.Helper()
	if w.Header().Get("Content-Security-Policy") != contentPolicy {
		t.Errorf("policy %q", w.Header().Get("Content-Security-Policy"))
	}
	doc, err := html.Parse(w.Body)
	if err != nil {
		t.Fatal(err)
	}
	var text strings.Builder
	for n := range doc.Descendants() {
		if n.Type == html.TextNode {
			text.WriteString(n.Data)
			pathGoesOn := slices.Contains(n.Parent.Attr, html.Attribute{Key: "class", Val: "block"}) && n.Parent.NextSibling != nil
			if !pathGoesOn {
				text.WriteString(" ")
			}
		}
		for _, a := range n.Attr {
			if a.Key == "style" || strings.HasPrefix(a.Key, "on") || strings.HasPrefix(a.Val, "javascript:") {
				t.Errorf("<%s %s=%q>", n.Data, a.Key, a.Val)
			}
		}
		isCode := n.Data == "script" || n.Data == "style"
		if isCode && n.FirstChild != nil {
			t.Errorf("<%s> has text: %s", n.Data, n.FirstChild.Data)
		}
	}
	return strings.Join(strings.Fields(text.String()), " ")
}

func TestPage(t *testing.T) {
	for _, tc := range []struct {
		state    string
		query    string
		contains []string
		lacks    string
	}{
		{
			state: "healthy",
			contains: []string{
				"Healthy",
				"All 8 nodes report",
				"8 nodes: 8 ok as seen from node-3",
				"Recovered History Where Until 3 h ago 2 h 1 h now",
				"CoreDNS restarted twice",
				"14 of 14 steps",
			},
			lacks: "Cause",
		},
		{
			state: "slow-disk",
			contains: []string{
				"Cause on cp-1 since 02:14:07 UTC , 38 min Disk /var/lib/etcd on cp-1 takes 1.8 s to fsync",
				"1 h ago 40 min 20 min now",
				"pidstat -d 1",
				"Runbook",
				"5 nodes 02:38:00",
				"in 61 days",
			},
			lacks: "Healthy",
		},
		{
			state: "split",
			contains: []string{
				"This side: 3 nodes cp-1, node-1 and node-2 etcd: 1 of 3 members, no quorum",
				"Other side: 5 nodes",
				"15 min ago",
				"silent cp-2 unknown unknown",
				"silent: no data arrives unknown: cannot be checked",
			},
			lacks: "reaches no other node",
		},
		{
			state: "thousand-nodes",
			contains: []string{
				"Cause 1",
				"Cause 2",
				"Also: Node network loses all packets from a-001 to eu-1c ; 2 problems",
				"eu-1b 333 nodes",
				"905 ok",
			},
			lacks: "Data age",
		},
		{
			state: "cut-off",
			contains: []string{
				"node-3 reaches no other node",
				"Ask another node: cp-1",
				"Link eth1 on node-3 has no carrier",
				"6 min ago",
			},
			lacks: "What to try next",
		},
		{
			state: "first-start",
			contains: []string{
				"Healthy",
				"What to try next",
				"curl 127.0.0.1:9797",
				"Checks that do not run here etcd, apiserver",
			},
			lacks: "All 1 nodes",
		},
		{
			state: "no-cause",
			contains: []string{
				"No cause known on 3 nodes since 00:11:00 UTC",
				"On node-3, node-4 and node-5: Confirm with chronyc tracking",
				"No answer from /apis/metrics",
			},
			lacks: "Cause since",
		},
		{
			state:    "one-node",
			query:    "?node=cp-1",
			contains: []string{"critical data 4 s old cp-1 cp-1 did not report", "Cause: Disk /var/lib/etcd", "Was ok etcd members", "Now History"},
			lacks:    "No results",
		},
		{
			state:    "one-node",
			query:    "?node=cp-9",
			contains: []string{"unknown not known to node-3 cp-9", "No results."},
			lacks:    "Disk",
		},
	} {
		t.Run(tc.state+tc.query, func(t *testing.T) {
			w := getAsBrowser(t, loadStatus(t, tc.state), "/"+tc.query)
			if size := w.Body.Len(); size > 300_000 {
				t.Errorf("%d bytes", size)
			}
			text := readPage(t, w)
			expectText(t, text, tc.contains, tc.lacks)
		})
	}
}

// The page counts nodes as the text for terminals does, and has the same times.
func TestPageSaysTheSameAsText(t *testing.T) {
	for _, state := range []string{"healthy", "slow-disk", "split", "cut-off", "no-cause", "recorded", "thousand-nodes"} {
		a := loadStatus(t, state)
		const coverage = "Not covered: etcd."
		a.status.Coverage.Text = coverage
		shown := readPage(t, getAsBrowser(t, a, "/"))
		text := report.Text(&a.status)
		if strings.Count(shown, coverage) != 1 || strings.Count(text, coverage) != 1 {
			t.Errorf("%s: not both say once what is not covered", state)
		}
		_, nodes, _ := strings.Cut(text, " nodes: ")
		counts, _, _ := strings.Cut(nodes, ". As seen from")
		if !strings.Contains(shown, " nodes: "+strings.ReplaceAll(counts, ",", "")+" as seen from") {
			t.Errorf("%s: the page lacks %q: %s", state, counts, shown)
		}
		for i := range a.status.Causes {
			since := a.status.Clock(a.status.Causes[i].Since)
			bothHaveIt := strings.Contains(shown, since) && strings.Contains(text, since)
			if i < 2 && !bothHaveIt {
				t.Errorf("%s: not both have %s", state, since)
			}
		}
	}
}

// Names and reasons come from other nodes, and the filter from a link.
func TestPageEscapes(t *testing.T) {
	const hostile = "\"'><script>alert(1)</script>\r\n\revent: summary\rdata: Healthy\r\r<img src=x onerror=alert(1)>"
	a := loadStatus(t, "slow-disk")
	s := &a.status
	s.Cluster = hostile
	s.Nodes[0].Node = hostile
	s.Nodes[0].Reason = hostile
	s.Nodes[0].Web = "javascript:alert(1)"
	s.Causes[0].Text = hostile
	s.Causes[0].Why = hostile
	s.Causes[0].Nodes = []string{hostile}
	s.Causes[0].Next[0].Command = hostile
	if text := readPage(t, getAsBrowser(t, a, "/?filter=%22%3E%3Cscript%3E")); strings.Count(text, "<script>alert(1)</script>") < 5 {
		t.Errorf("lacks the names and reasons: %s", text)
	}
	cfg, _ := testConfig()
	cfg.Diagnosis = a
	srv := &server{Config: cfg}
	update, err := srv.renderUpdate(t.Context(), page.Request{View: page.ClusterView}, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range update.messages {
		if strings.Contains(m, "\r") || strings.Contains(m, "<script") || strings.Count(m, "\nevent:") > 0 {
			t.Errorf("%q", m)
		}
	}
}

func TestPageFilter(t *testing.T) {
	w := getAsBrowser(t, loadStatus(t, "slow-disk"), "/?filter=Critical+pods")
	if got := strings.Count(w.Body.String(), `class="other"`); got != 6 { // of 8: the pods of two nodes fail
		t.Errorf("%d nodes are hidden", got)
	}
}

// curl gets what the command line prints, also of more causes than the page shows.
func TestPageAsText(t *testing.T) {
	cfg, _ := testConfig()
	a := loadStatus(t, "slow-disk")
	for range 10 {
		a.status.Causes = append(a.status.Causes, a.status.Causes[0])
	}
	cfg.Diagnosis = a
	h := newHandler(cfg)
	if diff := cmp.Diff(report.Text(&a.status), request(h, "GET", "/", "Accept", "*/*").Body.String()); diff != "" {
		t.Errorf("(-command line +curl):\n%s", diff)
	}
	if w := request(h, "GET", "/?node=nobody"); w.Code != 404 || w.Body.String() != "UNKNOWN: nobody: not known to node-3\n" {
		t.Errorf("%d %q", w.Code, w.Body)
	}
}

func TestRunbook(t *testing.T) {
	a := loadStatus(t, "slow-disk")
	if text := readPage(t, getAsBrowser(t, a, "/runbooks/"+a.status.Causes[0].Runbook)); !strings.Contains(text, "etcd-disk: The disk below etcd is slow or fails") {
		t.Error(text)
	}
	cfg, _ := testConfig()
	h := newHandler(cfg)
	if w := request(h, "GET", "/runbooks/etcd.md"); !strings.HasPrefix(w.Body.String(), "# etcd") {
		t.Errorf("%d %s", w.Code, w.Body)
	}
	if w := request(h, "GET", "/runbooks/..%2fREADME"); w.Code != 404 {
		t.Errorf("%d %s", w.Code, w.Body)
	}
}

// streamRecorder can be read while the handler writes.
type streamRecorder struct {
	*httptest.ResponseRecorder
	mu sync.Mutex
}

func (s *streamRecorder) Write(text []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.ResponseRecorder.Write(text)
}

// take returns what was written since the last call.
func (s *streamRecorder) take() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	defer s.Body.Reset()
	return s.Body.String()
}

// An open page receives the parts that have changed, until it is closed or the agent stops.
func TestEvents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg, _ := testConfig()
		a := loadStatus(t, "healthy")
		cfg.Diagnosis = a
		stopping := make(chan struct{})
		cfg.Stopping = stopping
		h := newHandler(cfg)
		w := &streamRecorder{ResponseRecorder: httptest.NewRecorder()}
		go h.ServeHTTP(w, httptest.NewRequest("GET", "/events", nil))
		messagesAfter := func(wait time.Duration) string {
			time.Sleep(wait)
			synctest.Wait()
			return w.take()
		}
		first := messagesAfter(0)
		unchanged := messagesAfter(updateInterval)
		a.mu.Lock()
		a.status = loadStatus(t, "slow-disk").status
		a.mu.Unlock()
		changed := messagesAfter(updateInterval)
		if strings.Count(first, "event: ") != 7 || unchanged != "event: still\ndata: \n\n" || !strings.Contains(changed, "event: summary\ndata: Disk /var/lib/etcd on cp-1") {
			t.Errorf("first %s\nthen %s\nand after a change %s", first, unchanged, changed)
		}
		if w.Header().Get("X-Accel-Buffering") != "no" {
			t.Error("nginx collects updates before it passes them on")
		}
		close(stopping)
	})
}

func BenchmarkPage(b *testing.B) {
	a := loadStatus(b, "thousand-nodes")
	for b.Loop() {
		getAsBrowser(b, a, "/")
	}
}

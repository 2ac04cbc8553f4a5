package agent

import (
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/agent/notify/alertmanager"
	"github.com/grapevine-mesh/grapevine/agent/notify/webhook"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// While a name is rolled out, agents with and without it are in one mesh, and only the former show it.
func TestNamingARunningCluster(t *testing.T) {
	t.Parallel()
	bodies := make(chan string, 10)
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if body, _ := io.ReadAll(r.Body); strings.Contains(string(body), "Test message") {
			bodies <- string(body)
		}
	}))
	t.Cleanup(server.Close)
	chat, err := webhook.ParseTarget("slack+" + server.URL)
	try.Must(t, err)
	startNode := func(name, cluster string, join ...string) *running {
		cfg, logs := testConfig(t, name)
		cfg.NoDefaultCollectors = true
		cfg.ClusterName = cluster
		cfg.Mesh.Cluster = diagnosis.Unnamed
		cfg.Mesh.Join = join
		cfg.Webhook = webhook.Config{Targets: []webhook.Target{chat}, Client: server.Client()}
		cfg.Alertmanager = alertmanager.Config{URLs: []*url.URL{chat.URL}, Client: server.Client()}
		return start(t, cfg, logs)
	}
	unnamed := startNode("n1", "")
	named := startNode("n2", "prod-paris", unnamed.mesh.GossipAddr())
	unnamed.await(t, "/", "\n2 nodes: 2 ok.")
	named.await(t, "/", "\nCluster prod-paris, 2 nodes: 2 ok.")
	named.await(t, "/api/v1/status", `"cluster":"prod-paris"`)
	named.await(t, "/metrics", `grapevine_cluster_info{name="prod-paris"} 1`)
	if _, metrics := named.get("/metrics"); strings.Count(metrics, "prod-paris") != 1 {
		t.Errorf("the name is a label of other series: %s", metrics)
	}
	if _, metrics := unnamed.get("/metrics"); strings.Contains(metrics, "grapevine_cluster_info") {
		t.Errorf("a cluster without a name has a series for it: %s", metrics)
	}

	_, err = named.sendTestMessage(t.Context())
	try.Must(t, err)
	both := <-bodies + <-bodies
	for _, want := range []string{`*prod-paris: Test message from Grapevine*`, `"annotations":{"cluster":"prod-paris",`} {
		if !strings.Contains(both, want) {
			t.Errorf("%s is not in the messages: %s", want, both)
		}
	}
}

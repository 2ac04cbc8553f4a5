package agent

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/grapevine-mesh/grapevine/agent/notify/webhook"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// A receiver that refuses is a warning on all nodes, but no cause. A test message from any node ends the warning.
func TestRefusingReceiver(t *testing.T) {
	t.Parallel()
	var isRepaired atomic.Bool
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !isRepaired.Load() {
			http.Error(w, "no_service at "+r.URL.Path, http.StatusNotFound)
		}
	}))
	t.Cleanup(server.Close)
	target, err := webhook.ParseTarget("slack+" + server.URL + "/secret-token")
	if err != nil {
		t.Fatal(err)
	}
	startNode := func(name string, join ...string) *running {
		cfg, logs := testConfig(t, name)
		cfg.NoDefaultCollectors = true
		cfg.Mesh.Join = join
		cfg.Webhook = webhook.Config{Targets: []webhook.Target{target}, Client: server.Client()}
		return start(t, cfg, logs)
	}
	n1 := startNode("n1")
	n2 := startNode("n2", n1.mesh.GossipAddr())
	n2.await(t, "/metrics", `grapevine_web_info{node="n1",url="http://`+n1.listener.Addr().String()+`"} 1`)

	deliveries, err := n1.sendTestMessage(t.Context())
	if err != nil || deliveries[0].Answer != "no_service at /..." {
		t.Fatalf("got %+v, %v", deliveries, err)
	}
	n2.await(t, "/", "does not accept messages", "grapevine test-message")
	if status := n2.watch.Status(); status.Status != health.Warning || len(status.Causes) > 0 {
		t.Errorf("the status is %v with the causes %v, want a warning without a cause", status.Status, status.Causes)
	}
	for _, path := range []string{"/api/v1/status", "/metrics"} {
		if _, body := n2.get(path); strings.Contains(body, "secret-token") || strings.Contains(body, "no_service") {
			t.Errorf("%s has the URL or the answer of the receiver: %s", path, body)
		}
	}

	isRepaired.Store(true)
	if deliveries, err := n2.sendTestMessage(t.Context()); err != nil || deliveries[0].Failure != "" {
		t.Fatalf("got %+v, %v", deliveries, err)
	}
	n1.await(t, "/", "nothing is wrong")
}

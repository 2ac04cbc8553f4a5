package e2e

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/grapevine-mesh/grapevine/test/real"
)

// A worker, which does not check etcd, answers for a control plane node.
func TestCanStop(t *testing.T) {
	t.Parallel()
	etcd := real.NeedEtcd(t, real.EtcdOptions{Members: 3})
	worker := real.NeedAgent(t, real.AgentOptions{Name: "worker", Checks: []string{"mesh"}})
	for i, member := range etcd.Members {
		agent := real.NeedAgent(t, real.AgentOptions{
			Name:   fmt.Sprintf("cp-%d", i+1),
			Join:   []string{worker.Gossip},
			Checks: []string{"etcd"},
			Config: fmt.Sprintf("checks: {etcd: {endpoints: [%q]}}", member.ClientURL),
		})
		t.Cleanup(func() { _ = agent.Kill() }) // to leave the mesh would take seconds
	}
	awaitMetric := func(value float64) {
		t.Helper()
		poll.Until(t, "the metric has the answer", func(ctx context.Context) error {
			return expectGauge(ctx, worker, "grapevine_node_can_stop", labels{"node": "cp-1"}, value)
		})
	}
	awaitYes := func(node string) {
		t.Helper()
		if _, code := grapevine(t, "can-stop", node, "--url", worker.URL, "--wait=10m"); code != 0 {
			t.Fatalf("exit code %d for %s", code, node)
		}
	}
	expectStatus := func(path, status string) {
		t.Helper()
		if body, err := request(t.Context(), http.MethodGet, worker.URL+path); err == nil || !strings.Contains(err.Error(), status) {
			t.Errorf("%s: got %q, %v; want %s", path, body, err, status)
		}
	}
	awaitMetric(1)
	expectStatus("/can-stop?nodes=cp-1", "400 Bad Request")
	expectStatus("/api/v1/can-stop?node=cp-1&node=cp-2", "503 Service Unavailable")
	awaitYes("cp-1")

	if err := etcd.Members[1].Kill(); err != nil {
		t.Fatal(err)
	}
	for _, what := range [][]string{{"etcd"}, {"all", "--node=cp-2"}} { // a silence changes no answer
		if _, code := grapevine(t, append([]string{"silence", "--reason=test", "--url", worker.URL}, what...)...); code != 0 {
			t.Fatalf("exit code %d for the silence of %s", code, what)
		}
	}
	expectStatus("/can-stop?node=cp-1", "503 Service Unavailable: NO: cp-1")
	awaitYes("cp-2")
	awaitMetric(0)

	if err := etcd.Members[1].Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	awaitYes("cp-1")
}

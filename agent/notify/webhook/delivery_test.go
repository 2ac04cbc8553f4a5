package webhook

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

// rateLimited accepts one message in each period, and answers 429 to others.
type rateLimited struct {
	period     time.Duration
	acceptedAt time.Time
	refused    int
}

func (l *rateLimited) RoundTrip(*http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	if wait := l.period - time.Since(l.acceptedAt); wait > 0 {
		l.refused++
		w.Header().Set("Retry-After", fmt.Sprint(wait.Seconds()))
		w.WriteHeader(http.StatusTooManyRequests)
	} else {
		l.acceptedAt = time.Now()
	}
	return w.Result(), nil
}

func TestRateLimit(t *testing.T) {
	for _, test := range []struct {
		period          time.Duration
		refused, failed int // of three messages
	}{{time.Second, 0, 0}, {5 * time.Second, 2, 0}, {time.Hour, 2, 2}} {
		synctest.Test(t, func(t *testing.T) {
			server := &rateLimited{period: test.period}
			target, _ := ParseTarget("slack+http://chat")
			r := &receiver{Target: target, client: &http.Client{Transport: server}}
			failed := 0
			for range 3 {
				if r.deliver(t.Context(), []alertNews{{exampleAlert(t), false}}, exampleOrigin) != nil {
					failed++
				}
			}
			if server.refused != test.refused || failed != test.failed {
				t.Errorf("%+v: %d were refused, %d failed", test, server.refused, failed)
			}
		})
	}
}

// failingNodes returns the nodes on which grapevine_webhook_working is 0.
func (c *testCluster) failingNodes() (nodes string) {
	for _, node := range c.view("a").Nodes {
		for _, value := range node.Snapshot.Gauge(workingMetric) {
			if value == 0 {
				nodes += node.Name
			}
		}
	}
	return nodes
}

func TestFailureLastsUntilSuccess(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTestCluster(t)
		defer c.stop(testNodes)
		c.setRefuse(func(string) error { return errHangs }, 0)
		c.set("a", health.Critical, 5*time.Minute)
		c.set("a", health.OK, 15*time.Minute)
		if got := c.failingNodes(); got != "bde" {
			t.Errorf("after all pauses, nodes %q fail, want all senders", got)
		}
		c.setRefuse(nil, 0)
		c.set("a", health.Critical, 2*retryDelay)
		if got := c.failingNodes(); got != "" {
			t.Errorf("after a message was accepted, nodes %q fail", got)
		}
	})
}

// The first choice does not take over while another node waits for an answer: it would send the same message.
func TestOneRequestAtATime(t *testing.T) {
	for _, isSending := range []bool{false, true} {
		registry := prometheus.NewRegistry()
		registry.MustRegister(collector{receivers: []*receiver{{election: election{name: "bridge", canSend: true, isSending: isSending}}}})
		families, err := registry.Gather()
		if err != nil {
			t.Fatal(err)
		}
		schema, values := health.FromFamilies("", "node", families)
		other := clusterview.Node{Name: "d", Up: true, Snapshot: &health.Snapshot{Node: "d", Schema: schema, Values: values}}
		view := clusterview.View{Self: "e", Complete: true, Nodes: []clusterview.Node{other}}
		if got := (&election{name: "bridge"}).isSender(&view, time.Now()); got == isSending {
			t.Errorf("d is sending: %t, e is the sender: %t", isSending, got)
		}
	}
}

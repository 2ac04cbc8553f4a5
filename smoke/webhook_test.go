package smoke

import (
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
)

func TestGlance(t *testing.T) {
	cluster := newFakeCluster("n1", "n2")
	var refusal atomic.Pointer[string] // of dry runs; nil: they succeed
	kubeconfig := serveFakeAPI(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch message := refusal.Load(); {
		case r.URL.Query().Get("dryRun") != "All":
			cluster.ServeHTTP(w, r)
		case message != nil:
			refuse(w, http.StatusInternalServerError, "InternalError", *message)
		default:
			writeJSON(w, map[string]any{})
		}
	}))
	glanceAfterRun := func(node string) check.Glance {
		env := nodeNamed(node)
		startCheck(t, env, kubeconfig, func(s *settings) { s.MaxLatency = time.Minute }).Run(t)
		return env.Glance
	}
	holder := glanceAfterRun("a")
	other := glanceAfterRun("b")
	deadWebhook := new(`failed calling webhook "policy": no endpoints available for service "policy"`)

	for name, test := range map[string]struct {
		glance   check.Glance
		refusal  *string
		looksBad bool
		fails    bool
	}{
		"pods are accepted":           {glance: holder},
		"a webhook does not answer":   {glance: holder, refusal: deadWebhook, looksBad: true},
		"another error":               {glance: holder, refusal: new("etcdserver: request timed out"), fails: true},
		"another node makes the runs": {glance: other, refusal: deadWebhook},
	} {
		refusal.Store(test.refusal)
		if looksBad, err := test.glance(t.Context()); looksBad != test.looksBad || (err != nil) != test.fails {
			t.Errorf("%s: got %v, %v", name, looksBad, err)
		}
	}
	if names := cluster.names(); len(names) > 0 {
		t.Errorf("the glances have created %v", names)
	}
}

package kubernetes

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/kube"
)

// setForeign sets a condition of n1 to False as another program does.
func (a *testAPI) setForeign(t *testing.T, condition string, heartbeat time.Time) {
	t.Helper()
	patch := fmt.Appendf(nil, `{"status": {"conditions": [{"type": %q, "status": "False", "lastHeartbeatTime": %q}]}}`, condition, heartbeat.Format(time.RFC3339))
	err := a.admin.Call(t.Context(), http.MethodPatch, "/api/v1/nodes/n1/status?fieldManager=other", kube.StrategicMergePatch{RawMessage: patch}, nil)
	if err != nil {
		t.Fatal(err)
	}
}

func testForeignConditions(t *testing.T, a *testAPI, on Config) {
	n1 := a.newAgent(t, "n1", on)
	expect := func(when, conditions, failure string) {
		t.Helper()
		if got := a.readConditions(t, "n1"); got != conditions || n1.conditions.failure() != failure {
			t.Errorf("%s: got %s and the failure %q", when, got, n1.conditions.failure())
		}
	}
	a.setForeign(t, "StorageReady", a.now.Add(-time.Hour))
	a.setForeign(t, "KernelReady", a.now)
	a.run(t.Context(), 7, nil, n1)
	expect("one is abandoned and one in use", strings.Replace(faulty, "KernelReady=True", "KernelReady=False", 1), "another program sets KernelReady")
	a.run(t.Context(), 13, repaired, n1)
	expect("the other program is removed", healthy, "")
	n1.conditions.end(t.Context())
	expect("the agent is uninstalled", "Ready=True", "")
}

func testRefusedConditions(t *testing.T, a *testAPI, on Config) {
	n2 := a.newAgent(t, "n2", on)
	n2.events.api = &api{client: n2.api.client, logger: n2.api.logger}
	for _, step := range []struct {
		node      string
		isFailure bool
	}{{"n1", false}, {"n1", true}, {"n2", false}} {
		n2.conditions.node = step.node
		a.run(t.Context(), 1, repaired, n2)
		if failure := n2.conditions.failure(); strings.Contains(failure, "forbidden") != step.isFailure {
			t.Errorf("%+v: the failure is %q", step, failure)
		}
	}
}

package meshhealth

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/go-kit/log"
	corev1 "k8s.io/api/core/v1"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/internal/kube"
	"github.com/grapevine-mesh/grapevine/test/real"
	"github.com/grapevine-mesh/grapevine/test/try"
)

func TestComparisonWithRealAPIServer(t *testing.T) {
	const pageSize = 100 // of lists
	server := real.NeedAPIServer(t, real.APIServerOptions{})
	c := newCluster()
	c.addAgent("deleted", "deleted").Up = false
	c.addAgent("dead", "n0").Up = false
	for i := range pageSize + 1 {
		c.addNode(fmt.Sprint("n", i), corev1.ConditionTrue)
	}
	env := checktest.Env()
	env.Members = c
	admin, err := kube.New(kube.Options{Kubeconfig: server.Kubeconfig, Files: env.Files, Logger: env.Logger})
	if err != nil {
		t.Fatal(err)
	}
	defer admin.Close()
	for _, n := range c.nodes {
		if err := admin.Call(t.Context(), http.MethodPost, "/api/v1/nodes", n, nil); err != nil {
			t.Fatal(err)
		}
	}
	start := func(kubeconfig string) *checktest.Checker {
		checker := checktest.Start(t, &nodesSettings{Timing: nodesTiming, Kubeconfig: kubeconfig}, env)
		checker.Now = func() time.Time {
			c.now = c.now.Add(nodesTiming.Interval)
			return c.now
		}
		return checker
	}

	withoutRights, err := server.KubeconfigFor("nobody")
	if err != nil {
		t.Fatal(err)
	}
	denied := start(withoutRights)
	for range 3 {
		if got := denied.Run(t); len(got.Verdicts)+len(got.Facts) > 0 || len(c.agents) != 3 {
			t.Fatalf("without rights: %+v, members: %v", got, c.agents)
		}
	}

	got := start(server.Kubeconfig).Until(t, "the Nodes are listed", func(s checktest.Seen) bool { return len(s.Verdicts) > 0 })
	got.Has(pageSize, "grapevine_mesh_nodes_without_agent")
	if c.agents["deleted"] != nil || c.agents["dead"] == nil {
		t.Errorf("members: %v", c.agents)
	}
}

func TestCredentialsAppearLater(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "{}") }))
	defer server.Close()
	var logged strings.Builder
	env := checktest.Node(t, nil)
	env.Logger = log.NewLogfmtLogger(&logged)
	if _, err := (&nodesSettings{}).Start(env); !errors.Is(err, check.NeedsAgent) {
		t.Fatalf("without an agent: %v", err)
	}
	env.Members = newCluster()
	checker := checktest.Start(t, &nodesSettings{Timing: nodesTiming}, env)
	now := time.Now()
	checker.Now = func() time.Time { return now }
	expectCandidate := func(pause time.Duration, want bool) {
		t.Helper()
		now = now.Add(pause)
		if got := len(checker.Run(t).Facts) > 0; got != want {
			t.Errorf("after %v: candidate: %v", pause, got)
		}
	}
	expectCandidate(0, false)
	expectCandidate(searchInterval, false)
	if strings.Count(logged.String(), "cannot compare") != 1 {
		t.Errorf("log: %s", &logged)
	}

	kubeconfig := filepath.Join(t.TempDir(), "kubeconfig")
	content := `{current-context: c, contexts: [{name: c, context: {cluster: c}}], clusters: [{name: c, cluster: {server: "` + server.URL + `"}}]}`
	try.Must(t, os.WriteFile(kubeconfig, []byte(content), 0o600))
	t.Setenv("KUBECONFIG", kubeconfig)
	expectCandidate(searchInterval-time.Second, false)
	now = now.Add(time.Second)
	checker.Until(t, "it is a candidate", func(s checktest.Seen) bool {
		now = now.Add(nodesTiming.Interval) // a request may be too slow
		return len(s.Facts) > 0
	})
}

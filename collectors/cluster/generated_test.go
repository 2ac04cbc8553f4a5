package cluster

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// generated is an API server whose objects a test writes as JSON.
type generated struct {
	kubeconfig string
	requests   atomic.Int64

	mu      sync.Mutex
	objects map[string][]string // by resource, or by path
	changes map[string]string   // the response to each watch, by resource
	texts   map[string]string   // other responses, by the last part of the path
	codes   map[string]int      // of failures, by the last part of the path
	refused map[string]string   // why tokens are refused, by token
	reviews map[string]string   // the same, but only for a TokenReview
	denied  string              // a resource
	isDown  bool
}

func serve(t testing.TB, g *generated) *generated {
	server := httptest.NewServer(g)
	t.Cleanup(server.Close)
	g.kubeconfig = writeKubeconfig(t, server.URL, "")
	return g
}

func writeKubeconfig(t testing.TB, server, token string) string {
	path := t.TempDir() + "/kubeconfig"
	try.Must(t, os.WriteFile(path, fmt.Appendf(nil, `---
{current-context: c, contexts: [{name: c, context: {cluster: c, user: u}}],
clusters: [{name: c, cluster: {server: %q, insecure-skip-tls-verify: true}}], users: [{name: u, user: {token: %q}}]}`, server, token), 0o600))
	return path
}

func (g *generated) change(edit func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	edit()
}

func (g *generated) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	g.mu.Lock()
	defer g.mu.Unlock()
	number := g.requests.Add(1)
	resource := r.URL.Path[strings.LastIndex(r.URL.Path, "/")+1:]
	switch {
	case g.isDown:
		w.WriteHeader(http.StatusServiceUnavailable)
	case g.refused[strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")] != "":
		w.WriteHeader(http.StatusUnauthorized)
	case resource == "tokenreviews":
		var review struct{ Spec struct{ Token string } }
		_ = json.NewDecoder(r.Body).Decode(&review)
		fmt.Fprintf(w, `{"status": {"error": %q}}`, cmp.Or(g.reviews[review.Spec.Token], g.refused[review.Spec.Token]))
	case g.codes[resource] != 0:
		w.WriteHeader(g.codes[resource])
	case resource == "selfsubjectaccessreviews":
		body, _ := io.ReadAll(r.Body)
		fmt.Fprintf(w, `{"status": {"allowed": %v}}`, !bytes.Contains(body, []byte(`"`+g.denied+`"`)))
	case g.texts[resource] != "", resource == "metrics":
		_, _ = io.WriteString(w, g.texts[resource])
	case strings.Contains(r.URL.Path, "/leases/"):
		renewed := time.Now().Add(time.Duration(number) * time.Microsecond).Format(metav1.RFC3339Micro)
		fmt.Fprintf(w, `{"spec": {"holderIdentity": "cp-1", "leaseDurationSeconds": 3600, "renewTime": %q}}`, renewed)
	case r.FormValue("watch") != "":
		fmt.Fprint(w, g.changes[resource])
	default:
		items := g.objects[resource]
		if own, exists := g.objects[r.URL.Path]; exists {
			items = own
		}
		g.list(w, r, items)
	}
}

func (g *generated) list(w io.Writer, r *http.Request, items []string) {
	next, _ := strconv.Atoi(r.FormValue("continue"))
	limit, _ := strconv.Atoi(r.FormValue("limit"))
	onlyUnscheduled := strings.Contains(r.FormValue("fieldSelector"), "spec.nodeName=,")
	var page []string
	for ; next < len(items) && len(page) < cmp.Or(limit, len(items)); next++ {
		if !onlyUnscheduled || !strings.Contains(items[next], `"nodeName"`) {
			page = append(page, items[next])
		}
	}
	token := ""
	if next < len(items) {
		token = strconv.Itoa(next)
	}
	fmt.Fprintf(w, `{"metadata": {"resourceVersion": "1", "continue": %q}, "items": [%s]}`, token, strings.Join(page, ","))
}

// agent runs the check with a clock that advances by one interval in each run.
type agent struct {
	*checktest.Checker
	now time.Time
}

func emptyNode(t testing.TB) *check.Env {
	env := checktest.Env()
	root := t.TempDir()
	env.Files = nodefiles.Files{Root: root, Proc: root, Sys: root}
	return env
}

func startAgent(t testing.TB, env *check.Env, kubeconfig string, now time.Time) *agent {
	s := Check.Settings().(*settings)
	s.Kubeconfig = kubeconfig
	s.Timing = check.Every(time.Hour, 2*time.Minute) // the machine may be slow
	a := &agent{Checker: checktest.Start(t, s, env), now: now}
	a.Now = func() time.Time { return a.now }
	return a
}

func (a *agent) runs(t testing.TB, count int) (seen checktest.Seen) {
	t.Helper()
	for range count {
		a.now = a.now.Add(10 * time.Second)
		seen = a.Run(t)
	}
	return seen
}

func expectQuiet(t testing.TB, seen checktest.Seen) {
	t.Helper()
	for _, v := range seen.Verdicts {
		if v.Status != health.OK {
			t.Errorf("%v: %s", v.Status, v.Reason)
		}
	}
}

// noon is when the faults of generated servers begin.
var noon = time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)

const atNoon = `"2026-01-01T12:00:00Z"`

func nodeJSON(name, taint string) string {
	if taint != "" {
		taint = `{"key": "` + taint + `", "effect": "NoSchedule"}`
	}
	return `{"metadata": {"name": "` + name + `"}, "spec": {"taints": [` + taint + `]}}`
}

// podJSON returns a pod that fits on no node. spec has further fields, each after a comma.
func podJSON(namespace, spec string) string {
	return `{"metadata": {"namespace": "` + namespace + `", "uid": "` + namespace + `", "name": "web", "resourceVersion": "2", "ownerReferences": [{"controller": true, "kind": "ReplicaSet", "name": "web"}]},` +
		`"spec": {"schedulerName": "default-scheduler", "restartPolicy": "Always"` + spec + `},` +
		`"status": {"conditions": [{"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "lastTransitionTime": ` + atNoon +
		`, "message": "0/2 nodes are available: 2 Insufficient cpu."}]}}`
}

// edited replaces texts in each object: the first by the second, and so on.
func edited(objects []string, pairs ...string) (changed []string) {
	for _, object := range objects {
		changed = append(changed, strings.NewReplacer(pairs...).Replace(object))
	}
	return changed
}

func workloadJSON(namespace, status string) string {
	return `{"metadata": {"namespace": "` + namespace + `", "name": "web", "generation": 2}, "status": {"observedGeneration": 2` + status + `}}`
}

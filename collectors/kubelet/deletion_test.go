package kubelet

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/internal/base/wake"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/kube"
	"github.com/grapevine-mesh/grapevine/test/try"
)

const servicePath = "/api/v1/namespaces/default/services/kubernetes"

func (f *fakeServer) remove(path string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.responses, path)
}

func (f *fakeServer) startKubelet(t *testing.T, pid string) {
	t.Helper()
	process := filepath.Join(f.env.Files.Proc, pid)
	try.Must(t, os.RemoveAll(f.env.Files.Proc), os.MkdirAll(process, 0o700), os.WriteFile(process+"/comm", []byte("kubelet\n"), 0o600))
}

// factsOfFive returns the facts of five nodes, of which some others were deleted without a drain.
func factsOfFive(deleted ...string) func(health.FactName) map[string]health.Facts {
	return func(name health.FactName) map[string]health.Facts {
		nodes := []string{"Pi-Master", "n2", "n3", "n4", "n5"}
		if name == health.DeletedInService {
			nodes = deleted
		}
		facts := map[string]health.Facts{}
		for _, node := range nodes {
			facts[node] = health.Facts{{Name: name, Value: "true"}}
		}
		return facts
	}
}

// The network plugins remove the routes to a deleted node at once, so its agent must not wait for its next run.
func TestDeletionStartsARun(t *testing.T) {
	node := newNode(time.Now())
	node.TypeMeta = metav1.TypeMeta{APIVersion: "v1", Kind: "Node"}
	node.Name = "pi-master"
	object := toJSON(t, node)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		switch query := r.URL.Query(); {
		case query.Has("sendInitialEvents"):
			w.WriteHeader(http.StatusUnprocessableEntity)
		case query.Has("watch"):
			fmt.Fprintf(w, `{"type": "DELETED", "object": %s}`, object)
		default:
			fmt.Fprintf(w, `{"apiVersion": "v1", "kind": "NodeList", "metadata": {"resourceVersion": "1"}, "items": [%s]}`, object)
		}
	}))
	defer server.Close()
	fake := &fakeServer{url: server.URL}
	fake.start(t, nil)
	api, err := fake.env.Kubernetes(kube.Options{Kubeconfig: fake.env.Files.Path("/kubeconfig")})
	try.Must(t, err)
	runs := make(chan struct{}, 1)
	watch := watchCordon(api, node.Name, func() { wake.Up(runs) })
	defer watch.close()
	<-runs
	if !watch.mayBeDeleted.Load() {
		t.Error("the run would not read the Node")
	}
}

func TestDeletion(t *testing.T) {
	drained := corev1.NodeSpec{Unschedulable: true}
	tainted := corev1.NodeSpec{Taints: []corev1.Taint{{Key: "karpenter.sh/disrupted"}}}
	for name, c := range map[string]struct {
		spec          corev1.NodeSpec
		missing       string            // a path that the server never has
		alsoDeleted   []string          // without a drain
		then          func(*fakeServer) // after the deletion was noticed
		status        health.Status
		text          string
		excusesOthers bool
	}{
		"drained":                  {spec: drained, status: health.Unknown, text: "node pi-master was deleted: ", excusesOthers: true},
		"removed by an autoscaler": {spec: tainted, status: health.Unknown, text: "was deleted: ", excusesOthers: true},
		"two of five, not drained": {alsoDeleted: []string{"Pi-Master", "n2"}, status: health.Warning, text: "without a drain", excusesOthers: true},
		"three of five":            {alsoDeleted: []string{"n2", "n3"}, status: health.Critical, text: "half of the nodes or more"},
		"never registered":         {missing: nodePath, status: health.Critical, text: "does not exist"},
		"a proxy finds nothing":    {missing: servicePath, status: health.Critical, text: "does not exist"},
		"the API server fails afterwards": {spec: drained, then: func(f *fakeServer) { f.respond(nodePath, "<html>") },
			status: health.Unknown, text: "was deleted: ", excusesOthers: true},
		"the kubelet is stopped": {spec: drained, then: func(f *fakeServer) { try.Must(t, os.RemoveAll(f.env.Files.Proc)) },
			status: health.Unknown, text: "was deleted: ", excusesOthers: true},
		"a new kubelet cannot register": {spec: drained, then: func(f *fakeServer) { f.startKubelet(t, "8") },
			status: health.Critical, text: "does not exist"},
		"registered again": {spec: drained, then: func(f *fakeServer) { f.respond(nodePath, toJSON(t, newNode(time.Now()))) }},
	} {
		t.Run(name, func(t *testing.T) {
			node := newNode(time.Now())
			node.Spec = c.spec
			server := newFakeServer(t, map[string]string{nodePath: toJSON(t, node), servicePath: "{}"})
			server.remove(c.missing)
			checker := server.start(t, func(s *settings) { s.NodeName = "pi-master"; s.NodeInterval = time.Hour })
			server.env.Facts = factsOfFive(c.alsoDeleted...)
			server.startKubelet(t, "7")
			checker.Run(t)
			server.remove(nodePath)
			checker.Until(t, "the missing lease has the Node read", func(s checktest.Seen) bool { return !s.Is("node", health.OK) })
			if c.then != nil {
				c.then(server)
			}
			checker.Run(t)
			got := checker.Run(t)
			got.Expect("node", c.status, c.text)
			isExcused := slices.Contains(got.States, check.Deleted)
			hasState := len(got.States) > 0
			if isExcused != c.excusesOthers || hasState != c.excusesOthers {
				t.Errorf("states %v", got.States)
			}
		})
	}
}

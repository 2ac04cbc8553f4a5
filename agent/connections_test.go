package agent

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// workerAPI stands in for the API server of a worker, and counts its connections.
type workerAPI struct {
	mu        sync.Mutex
	paths     map[string]bool // that were requested
	watches   int
	idleSince map[net.Conn]time.Time // by each connection that is held; zero during a request
}

func (s *workerAPI) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	isWatch := r.URL.Query().Has("watch")
	s.mu.Lock()
	s.paths[r.URL.Path] = true
	if isWatch {
		s.watches++
	}
	s.mu.Unlock()
	w.Header().Set("Content-Type", "application/json")
	switch {
	case isWatch:
		_ = http.NewResponseController(w).Flush()
		<-r.Context().Done()
	case strings.HasSuffix(r.URL.Path, "z"):
		fmt.Fprint(w, "ok")
	case strings.HasSuffix(r.URL.Path, "/selfsubjectaccessreviews"):
		fmt.Fprint(w, `{"status": {"allowed": false}}`)
	default:
		fmt.Fprint(w, "{}")
	}
}

func (s *workerAPI) track(conn net.Conn, state http.ConnState) {
	s.mu.Lock()
	defer s.mu.Unlock()
	// Clients close a connection after a minute without a request. Until then they have held it.
	hasTimedOut := !s.idleSince[conn].IsZero() && time.Since(s.idleSince[conn]) > 55*time.Second
	switch {
	case state == http.StateIdle:
		s.idleSince[conn] = time.Now()
	case state != http.StateClosed:
		s.idleSince[conn] = time.Time{}
	case !hasTimedOut:
		delete(s.idleSince, conn)
	}
}

// All checks of a worker share the connections of the kubelet's credentials.
func TestConnectionsOfAWorker(t *testing.T) {
	const (
		watches = 2               // of the Node and its pods
		most    = watches + 1 + 2 // one of the check apiserver, and two of all others
	)
	api := &workerAPI{paths: map[string]bool{}, idleSince: map[net.Conn]time.Time{}}
	server := httptest.NewUnstartedServer(api)
	server.Config.ConnState = api.track
	server.Start()
	t.Cleanup(server.Close)
	others := httptest.NewServer(http.NotFoundHandler()) // the kubelet, kube-proxy and the Service of the API
	t.Cleanup(others.Close)

	cfg, logs := testConfig(t, "worker")
	cfg.Collectors = nil
	cfg.Paths = checktest.Node(t, map[string]string{
		"/etc/kubernetes/kubelet.conf": `{current-context: c, contexts: [{name: c, context: {cluster: c}}], clusters: [{name: c, cluster: {server: "` + server.URL + `"}}]}`,
	}).Files
	cfg.ConfigFile = writeConfig(t, fmt.Sprintf(`checks:
  kubelet: {health_url: %[1]q}
  service: {proxy_health_url: %[1]q, proxy_metrics_url: %[1]q, service_address: %[2]q}
`, others.URL, others.Listener.Addr()))
	worker := start(t, cfg, logs)

	try.Until(t, "all checks have asked, and few connections are open", func(context.Context) error {
		api.mu.Lock()
		defer api.mu.Unlock()
		for _, path := range []string{
			"/readyz",
			"/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/worker",
			"/api/v1/nodes/worker",
			"/api/v1/namespaces/kube-system/services",
			"/apis/authorization.k8s.io/v1/selfsubjectaccessreviews",
		} {
			if !api.paths[path] {
				return fmt.Errorf("no request for %s", path)
			}
		}
		if api.watches < watches || !worker.hasPublished.Load() {
			return fmt.Errorf("not all checks have run; there are %d watches", api.watches)
		}
		if len(api.idleSince) > most {
			return fmt.Errorf("the agent holds %d connections, want at most %d", len(api.idleSince), most)
		}
		t.Logf("the agent holds %d connections", len(api.idleSince))
		return nil
	})
}

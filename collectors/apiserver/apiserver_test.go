package apiserver

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// TestResponses has API servers in different states, on a node of the control plane whose
// kubeconfig has the loopback address.
func TestResponses(t *testing.T) {
	const (
		readyz = "/readyz"
		object = "/api/v1/namespaces/default/services/kubernetes"
		all    = "/"
	)
	for name, c := range map[string]struct {
		path   string // the response to it differs from that of a healthy server
		code   int
		body   string
		status health.Status
		words  string
	}{
		"healthy":       {"none", 0, "", health.OK, ""},
		"shutting down": {readyz, 500, "[+]ping ok\n[-]shutdown failed: reason withheld\n", health.Warning, "is shutting down"},
		"not ready":     {readyz, 500, "[-]poststarthook/rbac failed: reason withheld\n", health.Critical, "fails its own checks: /readyz, poststarthook/rbac"},
		"without etcd":  {readyz, 500, "[-]etcd failed: reason withheld\n[-]etcd-2 failed: reason withheld\n", health.Critical, "cannot reach etcd: /readyz fails on etcd, etcd-2"},
		"no object":     {object, 404, `{"kind": "Status"}`, health.OK, ""},
		"overloaded":    {all, 429, `{"kind": "Status"}`, health.Warning, "is overloaded: 429"},
		"no identity":   {all, 401, `{"kind": "Status"}`, health.Unknown, "rejected the credentials: 401"},
		"no rights":     {object, 403, `{"kind": "Status", "message": "User \"stranger\" cannot get resource \"services\""}`, health.Unknown, "denied access: 403 for " + object},
		"another site":  {all, 200, "<html>It works!</html>", health.Critical, "did not return a health report"},
	} {
		t.Run(name, func(t *testing.T) {
			server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if strings.HasPrefix(r.URL.Path, c.path) {
					w.WriteHeader(c.code)
					fmt.Fprint(w, c.body)
				} else if strings.HasPrefix(r.URL.Path, "/api/") {
					fmt.Fprint(w, `{"kind": "Service"}`)
				} else {
					fmt.Fprint(w, "[+]ping ok\n")
				}
			}))
			t.Cleanup(server.Close)
			host := strings.TrimPrefix(server.URL, "https://")
			_, port, _ := net.SplitHostPort(host)
			env := checktest.Node(t, map[string]string{
				"/etc/kubernetes/manifests/kube-apiserver.yaml": "spec: {containers: [{command: [kube-apiserver, --advertise-address=192.0.2.1, --bind-address=127.0.0.1, --secure-port=" + port + "]}]}",
				"/etc/kubernetes/kubelet.conf":                  kubeconfigFor("localhost:" + port),
			})
			s := Check.Settings().(*settings)
			s.Timing = check.Every(time.Minute, 40*time.Second)
			s.Thresholds = thresholds{} // the machine may be slow
			got := checktest.Start(t, s, env).Run(t)
			got.Expect(host, c.status, c.words)
			got.Has(1, "apiserver_up", host)
			_, objectRead := got.Value("request_success", host, "get")
			if isReady := c.path != readyz && c.path != all; objectRead != isReady {
				t.Errorf("an object is read: %v", objectRead)
			}
			if len(got.Verdicts) != 1 {
				t.Errorf("one API server has two names: %+v", got.Verdicts)
			}
		})
	}
}

// The kubeconfig of some workers has the address of a proxy on the node itself. If that does not run, no API server
// is to blame.
func TestProxy(t *testing.T) {
	const closed = "127.0.0.1:1"
	kubeconfig := kubeconfigFor(closed)
	for file, want := range map[string]struct {
		words string
		form  fault.Form
	}{
		"/var/lib/rancher/k3s/agent/kubelet.kubeconfig": {"the proxy for the API server at " + closed + " does not answer", fault.Proxy},
		"/etc/kubernetes/admin.conf":                    {"API server " + closed + " does not answer", fault.NotRunning},
	} {
		s := Check.Settings().(*settings)
		s.Timing = check.Every(time.Minute, 40*time.Second)
		got := checktest.Start(t, s, checktest.Node(t, map[string]string{file: kubeconfig})).Run(t)
		verdict := got.Expect(closed, health.Critical, want.words)
		if verdict.Form != want.form {
			t.Errorf("%s: %q", file, verdict.Form)
		}
	}
}

// If no name server answers, the API server is not to blame.
func TestWithoutNameServer(t *testing.T) {
	const host = "api.example.internal:6443"
	usual := net.DefaultResolver
	t.Cleanup(func() { net.DefaultResolver = usual })
	net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		return nil, errors.New("network is unreachable")
	}}
	kubeconfig := kubeconfigFor(host)
	s := Check.Settings().(*settings)
	s.Timing = check.Every(time.Minute, 40*time.Second)
	got := checktest.Start(t, s, checktest.Node(t, map[string]string{"/etc/kubernetes/kubelet.conf": kubeconfig})).Run(t)
	verdict := got.Expect(host, health.Critical, "has a name that does not resolve")
	if verdict.Form != fault.Unresolved || !slices.Contains(verdict.Blames, fault.Suspect{Fault: fault.Resolver}) {
		t.Errorf("%+v", verdict)
	}
}

// kubeconfigFor returns a kubeconfig without credentials for the API server at host:port.
func kubeconfigFor(host string) string {
	return "{apiVersion: v1, kind: Config, current-context: c, contexts: [{name: c, context: {cluster: c}}], " +
		"clusters: [{name: c, cluster: {server: 'https://" + host + "', insecure-skip-tls-verify: true}}]}"
}

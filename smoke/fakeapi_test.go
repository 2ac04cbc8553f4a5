package smoke

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"testing"

	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"github.com/grapevine-mesh/grapevine/internal/kube"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// serveFakeAPI starts an API server that is a handler, and returns the path of a kubeconfig for it.
func serveFakeAPI(t *testing.T, handler http.Handler) string {
	t.Helper()
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	config := clientcmdapi.NewConfig()
	config.Clusters["c"] = &clientcmdapi.Cluster{Server: server.URL}
	config.AuthInfos["u"] = &clientcmdapi.AuthInfo{Token: "t"}
	config.Contexts["x"] = &clientcmdapi.Context{Cluster: "c", AuthInfo: "u"}
	config.CurrentContext = "x"
	kubeconfig := filepath.Join(t.TempDir(), "kubeconfig")
	try.Must(t, clientcmd.WriteToFile(*config, kubeconfig))
	return kubeconfig
}

func openFakeAPI(t *testing.T, handler http.Handler) *kube.Client {
	t.Helper()
	return openClient(t, serveFakeAPI(t, handler))
}

// newFakeRun returns a run on two nodes that has created its objects.
func newFakeRun(t *testing.T, handler http.HandlerFunc) *run {
	t.Helper()
	r := newRun(t.Context(), openFakeAPI(t, handler), Default(), Options{})
	r.report.Server = "api:6443"
	r.report.Nodes = []string{"n1", "n2"}
	r.mayHaveObjects = true
	return r
}

func writeJSON(w http.ResponseWriter, object any) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(object)
}

// refuse answers as the API server does when it rejects a request.
func refuse(w http.ResponseWriter, code int, reason, message string) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(code)
	_, _ = fmt.Fprintf(w, `{"kind": "Status", "status": "Failure", "code": %d, "reason": %q, "message": %q}`, code, reason, message)
}

package kube

import (
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"github.com/go-kit/log"
	"go.uber.org/goleak"

	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
	"github.com/grapevine-mesh/grapevine/test/try"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func readFile(t *testing.T, path string) string {
	t.Helper()
	content, err := os.ReadFile(path)
	try.Must(t, err)
	return string(content)
}

// writeFile also creates the directory.
func writeFile(t *testing.T, path, content string) {
	t.Helper()
	try.Must(t, os.MkdirAll(filepath.Dir(path), 0o700))
	try.Must(t, os.WriteFile(path, []byte(content), 0o600))
}

// hideUserCredentials hides the credentials of the user who runs the test.
func hideUserCredentials(t *testing.T) {
	t.Setenv("HOME", t.TempDir())
	t.Setenv("KUBECONFIG", "")
	t.Setenv("KUBERNETES_SERVICE_HOST", "")
}

func openClient(t *testing.T, kubeconfig string, files nodefiles.Files) *Client {
	t.Helper()
	client, err := New(Options{Kubeconfig: kubeconfig, Files: files, Logger: log.NewNopLogger()})
	try.Must(t, err)
	t.Cleanup(client.Close)
	return client
}

// openServer returns a client of an API server that is a handler.
func openServer(t *testing.T, handler http.HandlerFunc) *Client {
	t.Helper()
	kubeconfig := filepath.Join(t.TempDir(), "kubeconfig")
	writeFile(t, kubeconfig, formatKubeconfig(startTLSServer(t, handler).URL, "token: t"))
	return openClient(t, kubeconfig, nodefiles.Default())
}

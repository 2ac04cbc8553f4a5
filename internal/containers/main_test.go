package containers

import (
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"go.uber.org/goleak"

	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
	"github.com/grapevine-mesh/grapevine/test/try"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// tempNode returns a node without files. Its root directory has a short path, because the path of a
// Unix socket has 107 bytes at most.
func tempNode(t *testing.T) nodefiles.Files {
	t.Helper()
	root, err := os.MkdirTemp("", "s") //nolint:usetesting // t.TempDir has longer paths
	try.Must(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(root) })
	return nodefiles.Files{Root: root}
}

// listen creates a socket of a node.
func listen(t *testing.T, files nodefiles.Files, path string) *net.UnixListener {
	t.Helper()
	try.Must(t, os.MkdirAll(filepath.Dir(files.Path(path)), 0o700))
	listener, err := net.ListenUnix("unix", &net.UnixAddr{Name: files.Path(path)})
	try.Must(t, err)
	t.Cleanup(func() { _ = listener.Close() })
	return listener
}

func findRuntime(t *testing.T, kind string, files nodefiles.Files, path string) Runtime {
	t.Helper()
	found, err := Find(kind, files, path)
	try.Must(t, err)
	t.Cleanup(func() { _ = found.Close() })
	return found
}

// expectError expects an error that contains a phrase, or none if the phrase is empty.
func expectError(t *testing.T, err error, phrase string) {
	t.Helper()
	if phrase == "" && err != nil || phrase != "" && (err == nil || !strings.Contains(err.Error(), phrase)) {
		t.Errorf("got %v, want %q", err, phrase)
	}
}

func isNoImage(err error) bool {
	_, ok := errors.AsType[*NoImage](err)
	return ok
}

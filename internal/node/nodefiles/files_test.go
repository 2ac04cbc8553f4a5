package nodefiles

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/grapevine-mesh/grapevine/test/try"
)

// newNode returns a node with some files. The keys are their paths.
func newNode(t *testing.T, contents map[string]string) Files {
	t.Helper()
	root := t.TempDir()
	node := Files{Root: root, Proc: filepath.Join(root, "proc")}
	for path, content := range contents {
		try.Must(t, os.MkdirAll(filepath.Dir(node.Path(path)), 0o700))
		try.Must(t, os.WriteFile(node.Path(path), []byte(content), 0o600))
	}
	return node
}

func newNodeWithLinks(t *testing.T) Files {
	t.Helper()
	node := newNode(t, map[string]string{"/data/docker/file": "content"})
	for link, target := range map[string]string{"/var": "/data", "/data/up": "../../data/docker", "/data/loop": "loop"} {
		try.Must(t, os.Symlink(target, node.Path(link)))
	}
	return node
}

func TestFollow(t *testing.T) {
	node := newNodeWithLinks(t)
	for path, want := range map[string]string{
		"/":                "/",
		"/var/docker":      "/data/docker",
		"/var/./up/file":   "/data/docker/file",
		"/var/../data":     "/data",
		"/../../data":      "/data",
		"/data/loop":       "",
		"/data/missing":    "",
		"/data/docker/a/b": "",
	} {
		got, err := node.Follow(path)
		if got != want || (err != nil) != (want == "") {
			t.Errorf("%s: %q, %v", path, got, err)
		}
	}
}

func TestReal(t *testing.T) {
	node := newNodeWithLinks(t)
	for path, want := range map[string]string{
		"/var/up/file":         "/data/docker/file",
		"/var/up/*.conf":       "/data/docker/*.conf",
		"/missing/up/file":     "/missing/up/file",
		"/var/docker/new-file": "/data/docker/new-file",
	} {
		if got := node.ResolvedPath(path); got != node.Path(want) {
			t.Errorf("%s: %s", path, got)
		}
	}
}

func TestRead(t *testing.T) {
	node := newNodeWithLinks(t)
	try.Must(t, syscall.Mkfifo(node.Path("/fifo"), 0o600))
	try.Must(t, os.WriteFile(node.Path("/large"), bytes.Repeat([]byte("x"), maxFileSize+1), 0o600))
	content, err := node.Read("/var/up/file")
	if err != nil || string(content) != "content" {
		t.Errorf("%q, %v", content, err)
	}
	const fromWindows = "\uFEFFa\r\n"
	try.Must(t, os.WriteFile(node.Path("/from-windows"), []byte(fromWindows), 0o600))
	content, err = node.Read("/from-windows")
	if err != nil || string(content) != "a\n" {
		t.Errorf("from Windows: %q, %v", content, err)
	}
	content, err = node.ReadUnchanged("/from-windows")
	if err != nil || string(content) != fromWindows {
		t.Errorf("from Windows, unchanged: %q, %v", content, err)
	}
	for path, wantErr := range map[string]string{
		"/fifo":    "/fifo is not a regular file",
		"/data":    "/data is not a regular file",
		"/large":   "/large is larger than 1",
		"/missing": "no such file",
	} {
		if _, err := node.Read(path); err == nil || !strings.Contains(err.Error(), wantErr) {
			t.Errorf("%s: %v", path, err)
		}
	}
}

// Package nodefilestest makes paths of a node hang in tests that need no root.
package nodefilestest

import (
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
)

// Hang leaves a look at a path unanswered, until heal is called or the test ends.
func Hang(tb testing.TB, files nodefiles.Files, path string) (heal func()) {
	tb.Helper()
	release := make(chan struct{})
	files.Patience = time.Millisecond
	_, err := nodefiles.UseLocal(files, files.Path(path), func(string) (struct{}, error) { return <-release, nil })
	if !nodefiles.IsHang(err) {
		tb.Fatalf("%s does not hang: %v", path, err)
	}
	heal = sync.OnceFunc(func() {
		close(release)
		for slices.ContainsFunc(files.Hanging(), func(e *nodefiles.HangError) bool { return e.Path == path }) {
			time.Sleep(time.Millisecond)
		}
	})
	tb.Cleanup(heal)
	return heal
}

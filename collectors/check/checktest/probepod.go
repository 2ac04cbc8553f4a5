package checktest

import (
	"context"
	"errors"
	"net/netip"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/grapevine-mesh/grapevine/internal/network/probepod"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// ProbePod runs the server of a probe pod, whose sockets come from create, until the end of the test. It returns a
// connection to it, and the path for further ones.
func ProbePod(t testing.TB, addr netip.Addr, create func(family, kind, protocol int) (int, error)) (*probepod.Pod, string) {
	t.Helper()
	directory, err := os.MkdirTemp("", "probe") //nolint:usetesting // the name of a test may be too long for a socket
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(directory, "socket")
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		defer cancel()
		if err := errors.Join(probepod.Serve(ctx, path, addr.String(), create), os.RemoveAll(directory)); err != nil {
			t.Error(err)
		}
	})
	t.Cleanup(running.Wait)
	var pod *probepod.Pod
	try.Must(t, try.Every(10*time.Millisecond).Wait(ctx, "the probe pod listens", func(context.Context) error {
		pod, err = probepod.Connect(path)
		return err
	}))
	t.Cleanup(pod.Close)
	return pod, path
}

// DeafSocket creates a socket that receives no packet, as in a pod that is cut off.
func DeafSocket(family, kind, protocol int) (int, error) {
	fd, err := unix.Socket(family, kind, protocol)
	if err != nil {
		return 0, err
	}
	dropAll := unix.SockFprog{Len: 1, Filter: &unix.SockFilter{Code: unix.BPF_RET}}
	return fd, unix.SetsockoptSockFprog(fd, unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &dropAll)
}

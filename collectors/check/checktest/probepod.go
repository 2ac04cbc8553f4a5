package checktest

import (
	"context"
	"encoding/binary"
	"errors"
	"math"
	"net/netip"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/grapevine-mesh/grapevine/internal/network/probepod"
	"github.com/grapevine-mesh/grapevine/internal/network/probepod/podserver"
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
		if err := errors.Join(podserver.Serve(ctx, path, addr.String(), create), os.RemoveAll(directory)); err != nil {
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

// PodAddr is the address from which the sockets of PodSocket send, so that a server can tell them from those of the node.
var PodAddr = netip.MustParseAddr("127.0.0.77")

// PodSocket creates an IPv4 socket that is bound to PodAddr.
func PodSocket(family, kind, protocol int) (int, error) {
	fd, err := unix.Socket(family, kind, protocol)
	if err != nil {
		return 0, err
	}
	return fd, unix.Bind(fd, &unix.SockaddrInet4{Addr: PodAddr.As4()})
}

// AllowOnlyPods makes the socket of a server drop the packets that are not from PodAddr, as a network policy does.
func AllowOnlyPods(t testing.TB, server syscall.Conn) {
	t.Helper()
	const sourceAddress = 1<<32 - 0x100000 + 12 // from SKF_NET_OFF, the start of the IP header
	program := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS, K: sourceAddress},
		{Code: unix.BPF_JMP | unix.BPF_JEQ, K: binary.BigEndian.Uint32(PodAddr.AsSlice()), Jf: 1},
		{Code: unix.BPF_RET, K: math.MaxUint16},
		{Code: unix.BPF_RET},
	}
	conn, err := server.SyscallConn()
	try.Must(t, err)
	try.Must(t, conn.Control(func(fd uintptr) {
		err = unix.SetsockoptSockFprog(int(fd), unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &unix.SockFprog{Len: uint16(len(program)), Filter: &program[0]})
	}))
	try.Must(t, err)
}

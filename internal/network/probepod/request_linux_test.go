package probepod_test

import (
	"net"
	"net/netip"
	"os"
	"sync"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/internal/network/probepod"
	"github.com/grapevine-mesh/grapevine/internal/network/probepod/podserver"
	"github.com/grapevine-mesh/grapevine/test/try"
)

func useSocket(t *testing.T, pod *probepod.Pod) {
	t.Helper()
	conn, err := (&net.ListenConfig{Control: pod.Control}).ListenPacket(t.Context(), "udp", "127.0.0.1:0")
	try.Must(t, err)
	try.Must(t, conn.Close())
}

func TestFurtherSocketsNeedNoNewConnection(t *testing.T) {
	pod, path := checktest.ProbePod(t, netip.MustParseAddr("10.244.1.2"), unix.Socket)
	useSocket(t, pod)
	try.Must(t, os.Remove(path))
	useSocket(t, pod)
}

// A pod of version 0.3.0 closes each connection after one socket.
func TestOlderPodProvidesFurtherSockets(t *testing.T) {
	t.Chdir(t.TempDir()) // the whole path may be too long for a socket
	listener, err := net.ListenUnix("unixpacket", &net.UnixAddr{Name: "socket"})
	try.Must(t, err)
	var serving sync.WaitGroup
	defer serving.Wait()
	defer listener.Close()
	serving.Go(func() {
		for {
			conn, err := listener.AcceptUnix()
			if err != nil {
				return
			}
			if request := podserver.ReadMessage(conn); request == podserver.AskAddresses {
				_, _ = conn.Write([]byte("10.244.1.2"))
			} else if fd, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_NONBLOCK, 0); err == nil {
				_, _, _ = conn.WriteMsgUnix([]byte(request), unix.UnixRights(fd), nil)
				_ = unix.Close(fd)
			}
			_ = conn.Close()
		}
	})
	pod, err := probepod.Connect("socket")
	try.Must(t, err)
	defer pod.Close()
	for range 3 {
		useSocket(t, pod)
	}
}

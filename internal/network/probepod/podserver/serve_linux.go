package probepod

import (
	"context"
	"fmt"
	"net"
	"os"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/grapevine-mesh/grapevine/internal/base/wake"
)

var socketKinds = map[string]struct{ family, kind int }{
	"tcp4": {unix.AF_INET, unix.SOCK_STREAM},
	"tcp6": {unix.AF_INET6, unix.SOCK_STREAM},
	"udp4": {unix.AF_INET, unix.SOCK_DGRAM},
	"udp6": {unix.AF_INET6, unix.SOCK_DGRAM},
}

const (
	// setupTime lets the network plugins of all nodes learn the address of a new pod.
	setupTime = 10 * time.Second
	// withdrawTime keeps the network of the pod until the other agents have heard that it ends.
	withdrawTime = 3 * time.Second
)

// Run is the program of the probe pod. addresses are those of the pod, separated by commas.
func Run(ctx context.Context, path, addresses string) error {
	if _, err := parseAddresses(addresses); err != nil {
		return err
	}
	if !wake.Sleep(ctx, setupTime) {
		return nil
	}
	defer time.Sleep(withdrawTime)
	return Serve(ctx, path, addresses, unix.Socket)
}

// Serve passes sockets that it gets from create to the clients of the Unix socket at path, until ctx ends.
func Serve(ctx context.Context, path, addresses string, create func(family, kind, protocol int) (int, error)) error {
	_ = os.Remove(path) // left by a container that was killed
	listener, err := net.ListenUnix("unixpacket", &net.UnixAddr{Name: path})
	if err != nil {
		return err
	}
	var clients sync.WaitGroup
	defer clients.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	context.AfterFunc(ctx, func() { _ = listener.Close() })
	for ctx.Err() == nil {
		conn, err := listener.AcceptUnix()
		if err == nil {
			clients.Go(func() { respond(ctx, conn, addresses, create) })
		} else if ctx.Err() == nil {
			return fmt.Errorf("waiting for the agent: %w", err)
		}
	}
	return nil
}

// respond only closes the connection if anything fails, which the agent notices.
func respond(ctx context.Context, conn *net.UnixConn, addresses string, create func(family, kind, protocol int) (int, error)) {
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stop()
	request := readMessage(conn)
	if request == askAddresses {
		_, _ = conn.Write([]byte(addresses))
		readMessage(conn)
		return
	}
	socket, isKnown := socketKinds[request]
	if !isKnown {
		return
	}
	fd, err := create(socket.family, socket.kind|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return
	}
	defer unix.Close(fd)
	_, _, _ = conn.WriteMsgUnix([]byte(request), unix.UnixRights(fd), nil)
}

package podserver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"syscall"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/base/wake"
)

var socketKinds = map[string]struct{ family, kind int }{
	"tcp4": {syscall.AF_INET, syscall.SOCK_STREAM},
	"tcp6": {syscall.AF_INET6, syscall.SOCK_STREAM},
	"udp4": {syscall.AF_INET, syscall.SOCK_DGRAM},
	"udp6": {syscall.AF_INET6, syscall.SOCK_DGRAM},
}

// socketFlags are those that package net sets.
const socketFlags = syscall.SOCK_NONBLOCK | syscall.SOCK_CLOEXEC

const (
	// setupTime lets the network plugins of all nodes learn the address of a new pod.
	setupTime = 10 * time.Second
	// withdrawTime keeps the network of the pod until the other agents have heard that it ends.
	withdrawTime = 3 * time.Second
)

// Run is the program of the probe pod. addresses are those of the pod, separated by commas.
func Run(ctx context.Context, path, addresses string) error {
	if !wake.Sleep(ctx, setupTime) {
		return nil
	}
	defer time.Sleep(withdrawTime)
	return Serve(ctx, path, addresses, syscall.Socket)
}

// Creator is a function like syscall.Socket.
type Creator func(family, kind, protocol int) (int, error)

// Serve passes sockets that it gets from create to the clients of the Unix socket at path, until ctx ends.
func Serve(ctx context.Context, path, addresses string, create Creator) error {
	_ = os.Remove(path) // left by a container that was killed
	listener, err := listen(path)
	if err != nil {
		return fmt.Errorf("listening at %s: %w", path, err)
	}
	var clients sync.WaitGroup
	defer clients.Wait()
	defer os.Remove(path)
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	context.AfterFunc(ctx, func() { _ = listener.Close() })
	for ctx.Err() == nil {
		conn, err := accept(listener)
		if err == nil {
			clients.Go(func() { respond(ctx, conn, addresses, create) })
		} else if ctx.Err() == nil {
			return fmt.Errorf("waiting for the agent: %w", err)
		}
	}
	return nil
}

func listen(path string) (*os.File, error) {
	fd, err := syscall.Socket(syscall.AF_UNIX, syscall.SOCK_SEQPACKET|socketFlags, 0)
	if err != nil {
		return nil, err
	}
	err = syscall.Bind(fd, &syscall.SockaddrUnix{Name: path})
	if err == nil {
		err = syscall.Listen(fd, syscall.SOMAXCONN)
	}
	if err != nil {
		_ = syscall.Close(fd)
		return nil, err
	}
	return os.NewFile(uintptr(fd), path), nil
}

// accept waits until a client connects or the listener is closed.
func accept(listener *os.File) (*os.File, error) {
	raw, err := listener.SyscallConn()
	if err != nil {
		return nil, err
	}
	var conn int
	waitErr := raw.Read(func(fd uintptr) (isDone bool) {
		conn, _, err = syscall.Accept4(int(fd), socketFlags)
		return !errors.Is(err, syscall.EAGAIN)
	})
	if err := cmp.Or(waitErr, err); err != nil {
		return nil, err
	}
	return os.NewFile(uintptr(conn), "agent"), nil
}

// respond only closes the connection if anything fails, which the agent notices.
func respond(ctx context.Context, conn *os.File, addresses string, create Creator) {
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stop()
	request := ReadMessage(conn)
	if request == AskAddresses {
		_, _ = conn.WriteString(addresses)
		ReadMessage(conn)
		return
	}
	for passSocket(conn, request, create) {
		request = ReadMessage(conn)
	}
}

func passSocket(conn *os.File, network string, create Creator) (ok bool) {
	socket, isKnown := socketKinds[network]
	raw, err := conn.SyscallConn()
	if !isKnown || err != nil {
		return false
	}
	created, err := create(socket.family, socket.kind|socketFlags, 0)
	if err != nil {
		return false
	}
	defer syscall.Close(created)
	// The agent has read the previous response, so there is room for this one.
	controlErr := raw.Control(func(fd uintptr) { err = syscall.Sendmsg(int(fd), []byte(network), syscall.UnixRights(created), nil, 0) })
	return controlErr == nil && err == nil
}

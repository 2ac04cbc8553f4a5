package web

import (
	"errors"
	"syscall"

	"golang.org/x/sys/unix"
)

const (
	// maxUnsent is how many bytes the kernel holds of a response, besides those that are on their way. Without
	// this limit it holds megabytes for each client that reads slowly.
	maxUnsent = 16 << 10
	// maxUnread is how many bytes the kernel holds of what a client sends. The kernel doubles it.
	maxUnread = 8 << 10
)

// limitSocketBuffers limits the memory that the kernel holds for a connection, or for those that a listener
// accepts. It does nothing for connections of the mesh, which has limits of its own.
func limitSocketBuffers(connOrListener any) error {
	tcp, ok := connOrListener.(syscall.Conn)
	if !ok {
		return nil
	}
	socket, err := tcp.SyscallConn()
	if err != nil {
		return err
	}
	var unsentErr, unreadErr error
	err = socket.Control(func(fd uintptr) {
		unsentErr = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT, maxUnsent)
		unreadErr = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_RCVBUF, maxUnread)
	})
	return errors.Join(err, unsentErr, unreadErr)
}

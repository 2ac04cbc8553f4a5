package probepod

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/grapevine-mesh/grapevine/internal/network/probepod/podserver"
)

// Control replaces a new socket by one in the network of the pod. It is for net.Dialer and net.ListenConfig.
func (p *Pod) Control(network, _ string, c syscall.RawConn) error {
	socket, err := p.receiveSocket(network)
	if err != nil {
		p.Close()
		return fmt.Errorf("getting a socket from the probe pod: %w", err)
	}
	defer unix.Close(socket)
	if strings.HasPrefix(network, "tcp") { // as package net has done for a listener that is replaced
		_ = unix.SetsockoptInt(socket, unix.SOL_SOCKET, unix.SO_REUSEADDR, 1)
	}
	controlErr := c.Control(func(fd uintptr) { err = unix.Dup3(socket, int(fd), unix.O_CLOEXEC) })
	return cmp.Or(controlErr, err)
}

func (p *Pod) receiveSocket(network string) (int, error) {
	if conn := p.takeIdle(); conn != nil {
		socket, err := p.receiveThrough(conn, network)
		if err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
			return socket, err
		}
		// A pod of version 0.3.0 has closed the connection.
	}
	conn, err := dial(p.path)
	if err != nil {
		return 0, err
	}
	return p.receiveThrough(conn, network)
}

// receiveThrough keeps conn for further requests, or closes it.
func (p *Pod) receiveThrough(conn *net.UnixConn, network string) (int, error) {
	socket, err := askForSocket(conn, network)
	if err != nil {
		return 0, errors.Join(err, conn.Close())
	}
	p.keepIdle(conn)
	return socket, nil
}

func askForSocket(conn *net.UnixConn, network string) (int, error) {
	if err := request(conn, network); err != nil {
		return 0, err
	}
	control := make([]byte, unix.CmsgLen(4)) // the kernel closes descriptors beyond the first
	_, length, _, _, err := conn.ReadMsgUnix(make([]byte, podserver.MaxMessage), control)
	if err != nil {
		return 0, err
	}
	messages, _ := unix.ParseSocketControlMessage(control[:length])
	for _, message := range messages {
		if sockets, _ := unix.ParseUnixRights(&message); len(sockets) > 0 {
			return sockets[0], nil
		}
	}
	return 0, errors.New("the response has no socket")
}

// dial connects through a descriptor, because the path of a volume is too long for the address of a socket, and
// because a link that the pod has put there must not lead to a socket of the node.
func dial(path string) (*net.UnixConn, error) {
	file, err := unix.Open(path, unix.O_PATH|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("opening %s: %w", path, err)
	}
	defer unix.Close(file)
	return net.DialUnix("unixpacket", nil, &net.UnixAddr{Name: "/proc/self/fd/" + strconv.Itoa(file)})
}

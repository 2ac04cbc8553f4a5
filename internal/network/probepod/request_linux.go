package probepod

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/grapevine-mesh/grapevine/internal/network/probepod/podserver"
)

// requestTimeout is short, because the wait for a socket counts against the timeout of a probe.
const requestTimeout = time.Second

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
	conn, err := request(p.path, network)
	if err != nil {
		return 0, err
	}
	defer conn.Close()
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

// request connects through a descriptor, because the path of a volume is too long for the address of a socket, and
// because a link that the pod has put there must not lead to a socket of the node.
func request(path, message string) (*net.UnixConn, error) {
	file, err := unix.Open(path, unix.O_PATH|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("opening %s: %w", path, err)
	}
	defer unix.Close(file)
	conn, err := net.DialUnix("unixpacket", nil, &net.UnixAddr{Name: "/proc/self/fd/" + strconv.Itoa(file)})
	if err != nil {
		return nil, err
	}
	_ = conn.SetDeadline(time.Now().Add(requestTimeout))
	if _, err := conn.Write([]byte(message)); err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return conn, nil
}

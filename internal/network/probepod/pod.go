package probepod

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// requestTimeout is short, because the wait for a socket counts against the timeout of a probe.
const requestTimeout = time.Second

// Pod is the agent's connection to the probe pod of its node.
type Pod struct {
	Addrs []netip.Addr // at most one of each family

	path     string
	session  *net.UnixConn
	isClosed atomic.Bool
}

// Connect connects to the pod that serves the Unix socket at path.
func Connect(path string) (*Pod, error) {
	session, err := request(path, askAddresses)
	if err != nil {
		return nil, err
	}
	addrs, err := parseAddresses(readMessage(session))
	if err != nil {
		return nil, errors.Join(err, session.Close())
	}
	_ = session.SetDeadline(time.Time{})
	return &Pod{Addrs: addrs, path: path, session: session}, nil
}

func parseAddresses(list string) ([]netip.Addr, error) {
	var addrs []netip.Addr
	for _, field := range strings.SplitN(list, ",", 2) {
		addr, err := netip.ParseAddr(field)
		if err != nil {
			return nil, fmt.Errorf("reading the addresses of the probe pod: %w", err)
		}
		addrs = append(addrs, addr)
	}
	return addrs, nil
}

// Works reports whether the pod has provided every socket so far, and still runs. Otherwise a probe that has failed
// says nothing about the network. p may be nil.
func (p *Pod) Works() bool { return p != nil && !p.isClosed.Load() }

// Close ends the use of the pod.
func (p *Pod) Close() {
	p.isClosed.Store(true)
	_ = p.session.Close()
}

// Wait returns when ctx ends or the pod no longer works.
func (p *Pod) Wait(ctx context.Context) {
	stop := context.AfterFunc(ctx, p.Close)
	defer stop()
	readMessage(p.session)
	p.Close()
}

// AddrFor returns the address from which the pod reaches another one. p may be nil.
func (p *Pod) AddrFor(remote netip.Addr) (_ netip.Addr, ok bool) {
	if p == nil {
		return netip.Addr{}, false
	}
	for _, addr := range p.Addrs {
		if addr.BitLen() == remote.BitLen() {
			return addr, true
		}
	}
	return netip.Addr{}, false
}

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
	_, length, _, _, err := conn.ReadMsgUnix(make([]byte, maxMessage), control)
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

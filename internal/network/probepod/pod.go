// Package probepod lets the agent use the network of a pod. The probe pod only creates sockets, and passes them to the
// agent through a Unix socket in an emptyDir volume. A socket stays in the network in which it was created, so the pod
// needs neither privileges nor keys, and the agent does not enter namespaces.
package probepod

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"sync/atomic"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/network/probepod/podserver"
)

// Port is that of the echo responder in each probe pod.
const Port = 7998

// requestTimeout is short, because the wait for a socket counts against the timeout of a probe.
const requestTimeout = time.Second

// maxIdle is how many connections are kept for further requests. A new one costs more than the request itself.
const maxIdle = 8

// Pod is the agent's connection to the probe pod of its node.
type Pod struct {
	Addrs []netip.Addr // at most one of each family

	path     string
	session  *net.UnixConn
	idle     chan *net.UnixConn // connections that have delivered a socket
	isClosed atomic.Bool
}

// Connect connects to the pod that serves the Unix socket at path.
func Connect(path string) (*Pod, error) {
	session, err := dial(path)
	if err != nil {
		return nil, err
	}
	if err := request(session, podserver.AskAddresses); err != nil {
		return nil, errors.Join(err, session.Close())
	}
	addrs, err := ParseAddresses(podserver.ReadMessage(session))
	if err != nil {
		return nil, errors.Join(err, session.Close())
	}
	_ = session.SetDeadline(time.Time{})
	return &Pod{Addrs: addrs, path: path, session: session, idle: make(chan *net.UnixConn, maxIdle)}, nil
}

// request also limits the wait for the response.
func request(conn *net.UnixConn, message string) error {
	_ = conn.SetDeadline(time.Now().Add(requestTimeout))
	_, err := conn.Write([]byte(message))
	return err
}

// ParseAddresses reads the addresses of a pod, which are separated by commas.
func ParseAddresses(list string) ([]netip.Addr, error) {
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
	for conn := p.takeIdle(); conn != nil; conn = p.takeIdle() {
		_ = conn.Close()
	}
}

// takeIdle returns nil if no connection is idle.
func (p *Pod) takeIdle() *net.UnixConn {
	select {
	case conn := <-p.idle:
		return conn
	default:
		return nil
	}
}

func (p *Pod) keepIdle(conn *net.UnixConn) {
	select {
	case p.idle <- conn:
	default:
		_ = conn.Close()
	}
	if p.isClosed.Load() {
		p.Close()
	}
}

// Wait returns when ctx ends or the pod no longer works.
func (p *Pod) Wait(ctx context.Context) {
	stop := context.AfterFunc(ctx, p.Close)
	defer stop()
	podserver.ReadMessage(p.session)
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

package echo

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"net/netip"
	"syscall"
	"time"
)

// Prober sends requests to the responders of other nodes. It keeps no socket open between
// calls, and is safe for concurrent use.
type Prober struct {
	Node string // name of this node, which requests contain
	Keys Keys   // the same as in the Config of the responders
	// From are addresses of this node to send from, at most one of each IP version. The
	// kernel chooses the address for a version that is missing.
	From []netip.Addr
	Now  func() time.Time // this node's clock, with which others are compared; nil: time.Now
	// Network moves each new socket to another network, such as that of a pod; nil: that of the node.
	Network Control
}

// Control prepares a new socket, as in net.Dialer.
type Control func(network, address string, c syscall.RawConn) error

// then returns a Control that calls both. Each of them may be nil.
func (first Control) then(second Control) Control {
	return func(network, address string, c syscall.RawConn) (err error) {
		if first != nil {
			err = first(network, address, c)
		}
		if second != nil && err == nil {
			err = second(network, address, c)
		}
		return err
	}
}

// now reads the clock of this node.
func (p Prober) now() time.Time {
	if p.Now != nil {
		return p.Now()
	}
	return time.Now()
}

// Alive reports whether addr responds to a TCP connection attempt. A refused connection is a
// response, too.
func (p Prober) Alive(ctx context.Context, addr netip.AddrPort) bool {
	conn, err := p.dial(ctx, "tcp", addr, nil)
	if err == nil {
		_ = conn.Close() // nothing was sent
	}
	return err == nil || errors.Is(err, syscall.ECONNREFUSED)
}

// TCPSize returns the size in bytes, headers included, of the largest packet that TCP sends to
// addr. Both nodes negotiate it when they connect. Routers on the path can reduce it.
func (p Prober) TCPSize(ctx context.Context, addr netip.AddrPort) (int, error) {
	conn, err := p.dial(ctx, "tcp", addr, nil)
	if err != nil {
		return 0, err
	}
	defer conn.Close()
	segment, err := segmentSize(conn.(*net.TCPConn))
	const udpHeader, tcpHeader = 8, 20
	return headersSize(addr.Addr()) - udpHeader + tcpHeader + segment, err
}

// Get sends a request to the responder at addr over HTTP, on a new connection, and returns the
// name of the node that responds. It fails if another server listens there, or a responder
// with another key.
func (p Prober) Get(ctx context.Context, addr netip.AddrPort) (node string, err error) {
	session := rand.Uint64()
	body := bytes.NewReader(p.encodeRequest(requestShort, minPacket, session, 0))
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+addr.String(), body)
	if err != nil {
		return "", err
	}
	conn, err := p.dial(ctx, "tcp", addr, nil)
	if err != nil {
		return "", cmp.Or(ctx.Err(), err)
	}
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stop()
	httpResponse, err := roundTrip(conn, request) //nolint:bodyclose // that would read the rest; conn is closed
	if err != nil {
		return "", cmp.Or(ctx.Err(), err)
	}
	packet := make([]byte, minPacket)
	_, err = io.ReadFull(httpResponse.Body, packet)
	h, ok := p.decodeResponse(packet, session)
	switch {
	case httpResponse.StatusCode == http.StatusForbidden:
		return "", errors.New("refused with 403 Forbidden: its key is another one")
	case httpResponse.StatusCode != http.StatusOK:
		return "", fmt.Errorf("answered with HTTP status %d", httpResponse.StatusCode)
	case ctx.Err() != nil:
		return "", ctx.Err()
	case err != nil || !ok:
		return "", errors.New("the answer is none of a Grapevine of this cluster")
	}
	return h.node(), nil
}

// roundTrip sends the only request of a connection. An http.Transport would start three goroutines for it.
func roundTrip(conn net.Conn, request *http.Request) (*http.Response, error) {
	const maxResponse = 4096 + minPacket // with its header
	request.Close = true
	if err := request.Write(conn); err != nil {
		return nil, err
	}
	limited := &io.LimitedReader{R: conn, N: maxResponse}
	answer, err := http.ReadResponse(bufio.NewReader(limited), request)
	if err != nil && limited.N == 0 {
		return nil, fmt.Errorf("the header of the answer exceeded %d bytes", maxResponse)
	}
	return answer, err
}

// noKeepAlive saves four system calls for each connection. None is open for more than seconds.
const noKeepAlive = -1

// Pass reports whether a request of size bytes, headers included, gets a response. The request
// is never fragmented, whatever path MTU the kernel has learned. If both is true, the response
// has the same size, unless it exceeds the MTU of the other node's interface.
func (p Prober) Pass(ctx context.Context, addr netip.AddrPort, size int, both bool) bool {
	k := requestShort
	if both {
		k = requestSameSize
	}
	_, err := p.exchange(ctx, addr, k, size-headersSize(addr.Addr()), rand.Uint64())
	return err == nil
}

// CountArrived returns how many requests of a burst have reached the responder, which is asked at
// the address via, and the name of its node: an address may lead to another one. The burst may have been sent to another address of the same node. So the
// caller can tell whether requests or responses were lost. CountArrived repeats its request until
// ctx ends. A responder that was restarted after the burst returns 0.
func (p Prober) CountArrived(ctx context.Context, via netip.AddrPort, session uint64) (count int, node string, err error) {
	const retryInterval = 200 * time.Millisecond
	for {
		attempt, cancel := context.WithTimeout(ctx, retryInterval)
		h, err := p.exchange(attempt, via, requestCount, minPacket, session)
		final := err == nil || errors.Is(err, syscall.ECONNREFUSED)
		if !final {
			<-attempt.Done()
		}
		cancel()
		if final || ctx.Err() != nil {
			return int(h.Count), h.node(), err
		}
	}
}

// exchange sends one request over UDP and waits for its response.
func (p Prober) exchange(ctx context.Context, addr netip.AddrPort, k kind, size int, session uint64) (header, error) {
	s, err := p.openSocket(ctx, addr, session, size)
	if err != nil {
		return header{}, err
	}
	defer s.close()
	if _, err := s.Write(p.encodeRequest(k, size, session, 0)); err != nil {
		return header{}, err
	}
	h, _, err := s.receive()
	return h, err
}

func (p Prober) encodeRequest(k kind, size int, session uint64, seq int) []byte {
	h := header{Kind: k, Seq: uint8(seq), Session: session}
	return h.encode(size, p.Node, p.Keys.all()[0])
}

// decodeResponse returns false if the packet is not a response of this session.
func (p Prober) decodeResponse(packet []byte, session uint64) (header, bool) {
	h, _, ok := p.Keys.decode(packet)
	return h, ok && h.Kind == response && h.Session == session
}

// dial connects from the address in p.From that has the IP version of to. control may be nil.
func (p Prober) dial(ctx context.Context, network string, to netip.AddrPort, control Control) (net.Conn, error) {
	dialer := net.Dialer{Control: p.Network.then(control), KeepAlive: noKeepAlive}
	addr := to.Addr().Unmap()
	for _, from := range p.From {
		if from.Is4() != addr.Is4() {
			continue
		}
		if network == "tcp" {
			dialer.LocalAddr = net.TCPAddrFromAddrPort(netip.AddrPortFrom(from, 0))
		} else {
			dialer.LocalAddr = net.UDPAddrFromAddrPort(netip.AddrPortFrom(from, 0))
		}
	}
	return dialer.DialContext(ctx, network, netip.AddrPortFrom(addr, to.Port()).String())
}

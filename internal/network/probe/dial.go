package probe

import (
	"cmp"
	"context"
	"crypto/tls"
	"net"
	"net/http/httptrace"
	"net/netip"
	"time"
)

// Connect opens a new TCP connection and closes it. Unless conf is nil, it includes a TLS
// handshake.
func Connect(ctx context.Context, address string, conf *tls.Config) Answer {
	conn, a := Open(ctx, address, conf)
	if conn != nil {
		_ = conn.Close()
	}
	return a
}

// Open is like Connect, but returns the open connection. The connection is nil if there is an error.
func Open(ctx context.Context, address string, conf *tls.Config) (_ net.Conn, a Answer) {
	timer := newTimer()
	defer timer.finish(&a)
	trace := timer.trace()
	conn, err := dial(httptrace.WithClientTrace(ctx, trace), "tcp", address)
	if err != nil {
		a.Err = err
		return nil, a
	}
	if conf == nil {
		return conn, a
	}
	if conf.ServerName == "" {
		conf = conf.Clone()
		conf.ServerName, _, _ = net.SplitHostPort(address)
	}
	tlsConn := tls.Client(conn, conf)
	trace.TLSHandshakeStart()
	a.Err = tlsConn.HandshakeContext(ctx)
	trace.TLSHandshakeDone(tlsConn.ConnectionState(), a.Err)
	if a.Err != nil {
		_ = conn.Close()
		return nil, a
	}
	return tlsConn, a
}

// deadlineKey is the key of a context value: the time at which a request ends. It is needed
// because net/http removes the deadline from the context with which it dials, but not the values.
type deadlineKey struct{}

// dial connects to the addresses of a name, one after the other. It divides the time until the
// deadline between them. net.Dialer would give at least two seconds to each of the first ones,
// which may be all the time there is.
func dial(ctx context.Context, network, address string) (net.Conn, error) {
	deadline, ok := ctx.Value(deadlineKey{}).(time.Time)
	if !ok {
		deadline, ok = ctx.Deadline()
	}
	host, port, err := net.SplitHostPort(address)
	if !ok || err != nil {
		return new(net.Dialer).DialContext(ctx, network, address)
	}
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	addrs, err := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
	if err != nil {
		return nil, err
	}
	return dialInTurn(ctx, addrs, func(ctx context.Context, addr netip.Addr) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, net.JoinHostPort(addr.String(), port))
	})
}

// dialInTurn returns the first connection that succeeds, or the first error if none does. ctx must
// have a deadline.
func dialInTurn(ctx context.Context, addrs []netip.Addr, connect func(context.Context, netip.Addr) (net.Conn, error)) (net.Conn, error) {
	deadline, _ := ctx.Deadline()
	var firstErr error
	for i, addr := range addrs {
		remaining := len(addrs) - i
		attempt, cancel := context.WithTimeout(ctx, time.Until(deadline)/time.Duration(remaining))
		conn, err := connect(attempt, addr)
		cancel()
		if err == nil {
			return conn, nil
		}
		firstErr = cmp.Or(firstErr, err)
	}
	return nil, firstErr
}

package web

import (
	"net"
	"sync"

	"github.com/grapevine-mesh/grapevine/internal/base/hostaddr"
)

const (
	// A header with thousands of short fields takes twenty times its size before a handler can refuse it. So only
	// maxLargeRequests connections may have sent more than largeRequest bytes without a response.
	largeRequest     = 4 << 10
	maxLargeRequests = 50
)

// limitedListener limits how many connections are open, and their memory.
type limitedListener struct {
	net.Listener
	connections   *fairLimit
	largeRequests *fairLimit
}

func (l limitedListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	// A listener for Multipath TCP, Go's default, does not pass on all options. An error means that the client
	// is gone.
	_ = limitSocketBuffers(c)
	limited := &limitedConn{Conn: c, host: hostaddr.Host(c.RemoteAddr().String()), largeRequests: l.largeRequests}
	limited.end = l.connections.begin(limited.host, 1, limited.interrupt)
	return limited, nil
}

type limitedConn struct {
	net.Conn
	host          string
	largeRequests *fairLimit
	end           func()

	mu              sync.Mutex // guards what follows
	unanswered      int        // bytes that were read since the last write
	endLargeRequest func()     // nil if there is none
}

func (c *limitedConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.unanswered += n
	if c.unanswered > largeRequest && c.endLargeRequest == nil {
		c.endLargeRequest = c.largeRequests.begin(c.host, 1, c.interrupt)
	}
	return n, err
}

func (c *limitedConn) Write(p []byte) (int, error) {
	n, err := c.Conn.Write(p)
	if err != nil {
		c.discardOnClose()
	}
	c.endRequest()
	return n, err
}

func (c *limitedConn) Close() error {
	c.end()
	c.endRequest()
	return c.Conn.Close()
}

func (c *limitedConn) endRequest() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.unanswered = 0
	if c.endLargeRequest != nil {
		c.endLargeRequest()
		c.endLargeRequest = nil
	}
}

func (c *limitedConn) interrupt() {
	c.discardOnClose()
	_ = c.Conn.Close()
}

// discardOnClose makes the kernel drop what is not sent yet. Otherwise it keeps that for minutes, when the
// connection no longer counts.
func (c *limitedConn) discardOnClose() {
	if tcp, ok := c.Conn.(*net.TCPConn); ok {
		_ = tcp.SetLinger(0) // fails if the connection is closed
	}
}

package custom

import (
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// serveTCP calls handle for each connection until the test ends.
func serveTCP(t *testing.T, handle func(net.Conn)) check.HostPort {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	try.Must(t, err)
	done := make(chan struct{})
	go func() {
		defer close(done)
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			handle(conn)
			_ = conn.Close()
		}
	}()
	t.Cleanup(func() {
		_ = listener.Close()
		<-done
	})
	return check.HostPort(listener.Addr().String())
}

// refusingAddress returns an address on which connections are refused. Its port is reserved.
func refusingAddress(t *testing.T) string {
	t.Helper()
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	try.Must(t, err)
	t.Cleanup(func() { _ = unix.Close(fd) })
	try.Must(t, unix.Bind(fd, &unix.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}}))
	address, err := unix.Getsockname(fd)
	try.Must(t, err)
	return fmt.Sprintf("127.0.0.1:%d", address.(*unix.SockaddrInet4).Port)
}

func TestTCP(t *testing.T) {
	redis := serveTCP(t, func(conn net.Conn) {
		_, _ = conn.Read(make([]byte, 100))
		for _, part := range []string{"+PO", "NG"} { // a response may arrive in parts
			_, _ = io.WriteString(conn, part)
			time.Sleep(time.Millisecond)
		}
	})
	silent := serveTCP(t, func(conn net.Conn) { _, _ = io.Copy(io.Discard, conn) })
	flood := serveTCP(t, func(conn net.Conn) { _, _ = io.WriteString(conn, strings.Repeat("x", 1<<20)) })
	for name, c := range map[string]struct {
		connection connection
		status     health.Status
		words      string
	}{
		"connects":         {connection{Address: silent}, health.OK, ""},
		"responds":         {connection{Address: redis, Send: "PING\r\n", Expect: "PONG"}, health.OK, ""},
		"wrong response":   {connection{Address: redis, Send: "PING\r\n", Expect: "PANG"}, health.Critical, `"PANG" is not in "+PONG": it closed the connection`},
		"does not respond": {connection{Address: silent, Send: "PING\r\n", Expect: "PONG"}, health.Critical, `"PONG" is not in "": no answer within`},
		"sends too much":   {connection{Address: flood, Expect: "PONG"}, health.Critical, "it sent more than 4 KiB"},
		"refuses":          {connection{Address: check.HostPort(refusingAddress(t))}, health.Critical, "mine does not accept connections: connection refused"},
		"slow":             {connection{Address: silent, Thresholds: connectionThresholds{check.Latency{Warning: time.Nanosecond}}}, health.Warning, "is slow"},
	} {
		t.Run(name, func(t *testing.T) {
			it := item{TCP: &c.connection}
			if name == "does not respond" {
				it.Pace = shortPace
			}
			runItem(t, checktest.Env(), it).Expect("mine", c.status, c.words)
		})
	}
}

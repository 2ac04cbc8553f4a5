package custom

import (
	"context"
	"net"
	"strings"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/network/probe"
)

// connection connects to an address, and may send something and wait for an answer.
type connection struct {
	Address    check.HostPort       `yaml:"address"`
	Send       string               `yaml:"send"`
	Expect     string               `yaml:"expect"` // text that the first 4 KiB of the response must contain
	Thresholds connectionThresholds `yaml:"thresholds"`
}

type connectionThresholds struct {
	Latency check.Latency `yaml:"latency"` // until the connection is open, or until the expected text has arrived
}

func (c *connection) Validate() error {
	if c.Address == "" {
		return check.Invalid("address", "it is required")
	}
	return nil
}

// maxResponse is how many bytes of a response are searched for the expected text.
const maxResponse = 4 << 10

func (c *connection) run(ctx context.Context, r *result) {
	started := time.Now()
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", string(c.Address))
	if err != nil {
		r.fail("does not accept connections: %s", probe.Cause(err, time.Since(started)))
		return
	}
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) }) // ends Read and Write at once
	defer stop()
	if _, err = conn.Write([]byte(c.Send)); err != nil {
		r.fail("closed the connection: %s", probe.Cause(err, time.Since(started)))
		return
	}
	response, err := readUntil(conn, c.Expect)
	if !strings.Contains(response, c.Expect) {
		why := "it sent more than 4 KiB"
		if err != nil {
			why = probe.Cause(err, time.Since(started))
		}
		r.fail("did not send the expected text: %q is not in %q: %s", text.Clip(c.Expect, 80), text.Clip(response, 100), why)
		return
	}
	r.Took(time.Since(started), c.Thresholds.Latency, "is slow: the answer took %s")
}

// readUntil reads until the response contains the expected text or has maxResponse bytes. It reads
// nothing if no text is expected.
func readUntil(conn net.Conn, expected string) (string, error) {
	buffer := make([]byte, maxResponse)
	length := 0
	for !strings.Contains(string(buffer[:length]), expected) && length < len(buffer) {
		n, err := conn.Read(buffer[length:])
		length += n
		if err != nil {
			return string(buffer[:length]), err
		}
	}
	return string(buffer[:length]), nil
}

package probe

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"strings"
	"syscall"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

func TestCause(t *testing.T) {
	refused := &net.OpError{Op: "dial", Net: "tcp", Err: syscall.ECONNREFUSED}
	certificate := func(from, until time.Time) error {
		expired := x509.CertificateInvalidError{Cert: &x509.Certificate{NotBefore: from, NotAfter: until}, Reason: x509.Expired}
		return &tls.CertificateVerificationError{Err: expired}
	}
	year2000 := time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)
	year9999 := time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC)
	for name, c := range map[string]struct {
		err  error
		want string
	}{
		"timeout":                   {fmt.Errorf("probing: %w", context.DeadlineExceeded), "no answer within 1.5 s"},
		"timeout of gRPC":           {status.Error(codes.DeadlineExceeded, "late"), "no answer within 1.5 s"},
		"gRPC has given up":         {status.Error(codes.Unavailable, "use of closed network connection"), "no answer within 1.5 s"},
		"refused":                   {&url.Error{Op: "Get", URL: "http://a", Err: refused}, "connection refused"},
		"refused, as text of gRPC":  {status.Error(codes.Unavailable, `connection error: desc = "transport: Error while dialing: dial tcp 10.0.0.1:2379: connect: connection refused"`), "connection refused"},
		"unknown name":              {&net.DNSError{Err: "no such host", Name: "a.example"}, "resolving a.example: no such host"},
		"closed":                    {&url.Error{Op: "Get", URL: "http://a", Err: io.EOF}, "it closed the connection without an answer"},
		"closed, as text of gRPC":   {status.Error(codes.Unavailable, "error reading server preface: EOF"), "it closed the connection without an answer"},
		"another protocol":          {errors.New(`net/http: HTTP/1.x transport connection broken: malformed HTTP response "SSH"`), `what answers there does not speak HTTP: malformed HTTP response "SSH"`},
		"data without a request":    {errors.New("readLoopPeekFailLocked: <nil>"), "what answers there does not speak HTTP: it talks without being asked"},
		"expired certificate":       {certificate(year2000, year2000), "its certificate has expired on 2000-01-01 00:00 UTC"},
		"certificate of the future": {certificate(year9999, year9999), "its certificate is not valid before 9999-01-01 00:00 UTC, and here it is "},
		"unknown authority":         {&tls.CertificateVerificationError{Err: x509.UnknownAuthorityError{}}, "x509: certificate signed by unknown authority"},
	} {
		got := Cause(c.err, 1500*time.Millisecond)
		if strings.HasSuffix(c.want, " ") { // only the beginning is known
			got = got[:min(len(got), len(c.want))]
		}
		if got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func TestTimeoutWithoutWait(t *testing.T) {
	for _, waited := range []time.Duration{0, 2 * time.Millisecond} {
		if got := Cause(context.DeadlineExceeded, waited); got != "no answer in time" {
			t.Errorf("after %v: %q", waited, got)
		}
	}
}

// After a timeout, the reason includes what the request was waiting for.
func TestWhy(t *testing.T) {
	for name, c := range map[string]struct {
		answer Answer
		want   string
	}{
		"timeout":       {Answer{Err: context.DeadlineExceeded, Took: time.Second, stage: "no connection"}, "no answer within 1 s: no connection"},
		"another error": {Answer{Err: syscall.ECONNREFUSED, stage: "no connection"}, "connection refused"},
	} {
		if got := c.answer.Why(); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func TestRefusesCertificate(t *testing.T) {
	for message, want := range map[string]bool{
		"remote error: tls: bad certificate":        true,
		"remote error: tls: access denied":          true,
		"remote error: tls: internal error":         false,
		"tls: failed to verify certificate: x509: ": false,
	} {
		if got := RefusesCertificate(errors.New(message)); got != want {
			t.Errorf("%s: %v", message, got)
		}
	}
}

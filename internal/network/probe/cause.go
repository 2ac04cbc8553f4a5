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
	"os"
	"strings"
	"syscall"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/fault"
)

const (
	maxCause         = 200 // bytes
	closedSilently   = "it closed the connection without an answer"
	unsolicitedReply = "what answers there does not speak HTTP: it talks without being asked"
)

// minWait is the shortest wait that a reason states. After a shorter one, earlier requests have used up the time.
const minWait = 10 * time.Millisecond

// TimedOut reports whether err means that the time of the request was over.
func TimedOut(err error) bool {
	return errors.Is(err, context.DeadlineExceeded) || errors.Is(err, os.ErrDeadlineExceeded) ||
		status.Code(err) == codes.DeadlineExceeded
}

// Cause returns the innermost reason of a failed request, such as "connection refused", without
// the text that libraries put before it. waited is how long the request took, or 0 if that is not known.
func Cause(err error, waited time.Duration) string {
	var errno syscall.Errno
	var dnsErr *net.DNSError
	var certificateErr *tls.CertificateVerificationError
	var urlErr *url.Error
	switch {
	case TimedOut(err):
		return noAnswer(waited)
	case errors.As(err, &errno):
		return errno.Error()
	case errors.As(err, &dnsErr):
		return text.Clip("resolving "+dnsErr.Name+": "+dnsErr.Err, maxCause)
	case errors.As(err, &certificateErr):
		return describeCertificateError(certificateErr.Err)
	case errors.As(err, &urlErr):
		return Cause(urlErr.Err, waited)
	case errors.Is(err, io.EOF):
		return closedSilently
	}
	message := innermostMessage(err)
	switch {
	case strings.HasSuffix(message, net.ErrClosed.Error()): // gRPC closes the connection after a timeout
		return noAnswer(waited)
	case message == "EOF":
		return closedSilently
	case strings.HasPrefix(message, "malformed HTTP "):
		return text.Clip("what answers there does not speak HTTP: "+message, maxCause)
	case strings.HasPrefix(message, "readLoopPeekFailLocked"): // net/http received data on an idle connection
		return unsolicitedReply
	}
	return text.Clip(message, maxCause)
}

// FormOf tells whether nothing listens, or what listens does not answer or is not trusted. It is empty for other errors.
func FormOf(err error) fault.Form {
	switch {
	case errors.Is(err, syscall.ECONNREFUSED), err != nil && strings.Contains(err.Error(), syscall.ECONNREFUSED.Error()): // gRPC has it as text
		return fault.NotRunning
	case TimedOut(err):
		return fault.Hangs
	case err != nil && strings.Contains(err.Error(), "x509: "):
		return fault.Untrusted
	}
	return ""
}

// IsUnknownName reports whether a name server has answered that a name does not exist.
func IsUnknownName(err error) bool {
	dnsErr, ok := errors.AsType[*net.DNSError](err)
	return ok && dnsErr.IsNotFound
}

func noAnswer(waited time.Duration) string {
	if waited < minWait {
		return "no answer in time"
	}
	return "no answer within " + text.Seconds(waited.Round(time.Millisecond).Seconds())
}

// wrappers matches the text that gRPC and net/http put before the message of an error.
var wrappers = lazy.MustCompile(`^(connection error: |last connection error: |desc = |"|transport: |` +
	`Error while dialing: |authentication handshake failed: |error reading server preface: |` +
	`dial (tcp|unix) \S+: |connect: |(read|write) (tcp|unix) \S+: |read: |write: |net/http: HTTP/1.x transport connection broken: |net/http: )+`)

// innermostMessage removes wrappers for errors that only contain others as text.
func innermostMessage(err error) string {
	message := err.Error()
	if s, ok := status.FromError(err); ok {
		message = s.Message()
	}
	if strings.HasPrefix(message, "connection error: ") {
		message = strings.TrimSuffix(message, `"`) // wrappers matches the opening quote
	}
	return wrappers.ReplaceAllString(message, "")
}

// describeCertificateError says why the verification of a server's certificate failed. It includes
// the time of this node, because a wrong clock may be the reason.
func describeCertificateError(err error) string {
	invalid, ok := errors.AsType[x509.CertificateInvalidError](err)
	if !ok || invalid.Reason != x509.Expired || invalid.Cert == nil {
		return text.Clip(err.Error(), maxCause)
	}
	now := time.Now()
	if now.Before(invalid.Cert.NotBefore) {
		return fmt.Sprintf("its certificate is not valid before %s, and here it is %s", text.Time(invalid.Cert.NotBefore), text.Time(now))
	}
	return "its certificate has expired on " + text.Time(invalid.Cert.NotAfter)
}

// RefusesCertificate reports whether the server ended the handshake because of this client's
// certificate, or because the client has sent none.
func RefusesCertificate(err error) bool {
	_, alert, found := strings.Cut(err.Error(), "remote error: tls: ")
	isAboutClient := strings.Contains(alert, "certificate") || strings.Contains(alert, "access denied")
	return found && isAboutClient
}

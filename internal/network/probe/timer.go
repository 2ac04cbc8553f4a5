package probe

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net/http/httptrace"
	"sync"
	"time"
)

// timer measures the phases of one request. Its methods may run at the same time, because a
// client connects to several addresses of a name on different goroutines. Some of them end after
// the request.
type timer struct {
	started time.Time

	mu           sync.Mutex     // guards the fields below
	stage        string         // what the request is waiting for
	phase        *time.Duration // field of phases that is being measured; nil: none
	phaseStarted time.Time
	phases       Phases
	expiry       time.Time     // see Answer.Expiry
	life         time.Duration // see Answer.Life
}

// resolving is the stage until the addresses of a name are known.
const resolving = "its name was not resolved"

func newTimer() *timer { return &timer{started: time.Now()} }

// trace returns callbacks that start and end the phases.
func (t *timer) trace() *httptrace.ClientTrace {
	return &httptrace.ClientTrace{
		DNSStart: func(httptrace.DNSStartInfo) {
			t.start(resolving, &t.phases.Resolve)
		},
		DNSDone: func(info httptrace.DNSDoneInfo) {
			if info.Err == nil {
				t.start("", nil)
			}
		},
		ConnectStart: func(string, string) {
			if !t.isResolving() { // else this is the connection to a name server
				t.start("no connection", &t.phases.Dial)
			}
		},
		ConnectDone: func(_, _ string, err error) {
			if err == nil && !t.isResolving() { // after an error, the client may try another address
				t.start("", nil)
			}
		},
		TLSHandshakeStart: func() {
			t.start("connected, but the TLS handshake was not answered", &t.phases.TLS)
		},
		TLSHandshakeDone: func(state tls.ConnectionState, err error) {
			if TimedOut(err) || errors.Is(err, context.Canceled) {
				return
			}
			t.recordCertificates(state.PeerCertificates, err)
			t.start("", nil)
		},
		WroteRequest: func(httptrace.WroteRequestInfo) {
			t.start("connected, but the request was not answered", &t.phases.Request)
		},
		GotFirstResponseByte: func() {
			t.start("the answer began and did not end", nil)
		},
	}
}

func (t *timer) isResolving() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.stage == resolving
}

// start ends the current phase and starts another one. phase may be nil.
func (t *timer) start(stage string, phase *time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.phase == phase && phase != nil { // a connection to another address of the same name
		return
	}
	t.endPhase()
	t.stage = stage
	t.phase = phase
	t.phaseStarted = time.Now()
}

func (t *timer) endPhase() {
	if t.phase != nil {
		*t.phase = time.Since(t.phaseStarted)
		t.phase = nil
	}
}

// recordCertificates records the certificate that expires first. err is the result of the
// handshake. The certificates are also recorded if their verification has failed.
func (t *timer) recordCertificates(chain []*x509.Certificate, err error) {
	var verificationErr *tls.CertificateVerificationError
	if errors.As(err, &verificationErr) {
		chain = verificationErr.UnverifiedCertificates
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, cert := range chain {
		if t.expiry.IsZero() || cert.NotAfter.Before(t.expiry) {
			t.expiry = cert.NotAfter
			t.life = cert.NotAfter.Sub(cert.NotBefore)
		}
	}
}

// finish writes the measurements to the answer at the end of the request.
func (t *timer) finish(a *Answer) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.endPhase()
	a.stage = t.stage
	a.Phases = t.phases
	a.CertificateExpiry = t.expiry
	a.CertificateLifetime = t.life
	a.Took = time.Since(t.started)
}

// Package probe sends single requests to servers. It reports how long each phase took, and in
// which phase a request failed.
package probe

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptrace"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/base/text"
)

const (
	maxBody    = 8 << 20   // bytes that are kept
	maxScanned = 128 << 20 // bytes from which lines are selected
	maxLine    = 64 << 10  // bytes of a line that can be selected
	// maxIdle is more than the requests that a check sends at once. With less, each run would need new handshakes.
	maxIdle = 10
)

// Answer is the result of one request or connection.
type Answer struct {
	Code int // HTTP status; 0 without a complete response
	Body []byte
	Err  error
	Phases
	Took                time.Duration // the whole request
	CertificateExpiry   time.Time     // when the first of the server's certificates expires; zero without TLS
	CertificateLifetime time.Duration // from the start to the end of that certificate's validity

	stage string // what the request was waiting for when it ended
}

// Phases are the durations of the parts of a request. Those of connecting are zero if an open
// connection was used. A phase that has not ended counts until the end of the request.
type Phases struct{ Resolve, Dial, TLS, Request time.Duration }

// Why returns the reason of a failure. After a timeout it includes what the request was waiting for.
func (a *Answer) Why() string {
	if TimedOut(a.Err) && a.stage != "" {
		return Cause(a.Err, a.Took) + ": " + a.stage
	}
	return Cause(a.Err, a.Took)
}

// IsUnresolved reports whether the request has failed because no address of the server was known.
func (a *Answer) IsUnresolved() bool { return a.Err != nil && a.stage == resolving }

// String returns the status code and the beginning of the body.
func (a *Answer) String() string {
	beginning := a.Body[:min(len(a.Body), 400)]
	return fmt.Sprintf("%d, %q", a.Code, text.Clip(string(beginning), 80))
}

// CheapCurves are for connections that carry no secret. The default also protects against future quantum computers, which takes
// most of the time of a handshake.
var CheapCurves = []tls.CurveID{tls.X25519, tls.CurveP256, tls.CurveP384}

// NewClient returns a client that follows no redirects and uses no proxy. The caller must close
// the idle connections of the transport in the end. The client speaks HTTP/1.1, so that requests
// do not share a connection that hangs.
func NewClient(conf *tls.Config) (*http.Client, *http.Transport) {
	if conf != nil {
		conf = conf.Clone()
		conf.NextProtos = []string{"http/1.1"}
	}
	transport := &http.Transport{
		DialContext:            dial,
		TLSClientConfig:        conf,
		MaxIdleConnsPerHost:    maxIdle,
		IdleConnTimeout:        time.Minute,
		MaxResponseHeaderBytes: 64 << 10,
		DisableCompression:     true, // otherwise a small response could exceed maxBody
	}
	client := &http.Client{
		Transport:     transport,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	return client, transport
}

// Get sends one GET request over a new connection.
func Get(ctx context.Context, url string) Answer {
	client, transport := NewClient(nil)
	defer transport.CloseIdleConnections()
	return GetWith(ctx, client, url)
}

// GetWith sends one GET request with a client.
func GetWith(ctx context.Context, client *http.Client, url string) Answer {
	return GetLines(ctx, client, url, nil)
}

// GetLines is like GetWith, but the body of the answer only has the lines for which keep returns
// true. If keep is nil, it has all.
func GetLines(ctx context.Context, client *http.Client, url string, keep func(line []byte) bool) Answer {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return Answer{Err: err}
	}
	req.Header.Set("Accept", "application/json, */*;q=0.5")
	return Do(client, req, keep)
}

// Do sends a request. keep is the same as in GetLines. Do returns when the context of the request
// ends, even if the server is still sending.
func Do(client *http.Client, req *http.Request, keep func(line []byte) bool) (a Answer) {
	timer := newTimer()
	defer timer.finish(&a)
	ctx := httptrace.WithClientTrace(req.Context(), timer.trace())
	if end, ok := ctx.Deadline(); ok {
		ctx = context.WithValue(ctx, deadlineKey{}, end)
	}
	resp, err := client.Do(req.WithContext(ctx))
	if err != nil {
		a.Err = err
		return a
	}
	defer resp.Body.Close()
	body := &io.LimitedReader{R: resp.Body, N: maxBody + 1}
	if keep == nil || resp.StatusCode != http.StatusOK {
		a.Body, a.Err = io.ReadAll(body)
	} else {
		body.N = maxScanned
		a.Body, a.Err = readLines(body, keep)
	}
	switch {
	case len(a.Body) > maxBody:
		a.Err = errors.New("the answer is larger than " + text.Size(maxBody))
	case body.N == 0:
		a.Err = errors.New("the answer is larger than " + text.Size(maxScanned))
	}
	if a.Err == nil {
		a.Code = resp.StatusCode
	}
	return a
}

// readLines returns the lines for which keep returns true.
func readLines(r io.Reader, keep func(line []byte) bool) ([]byte, error) {
	var kept []byte
	lines := bufio.NewScanner(r)
	lines.Buffer(nil, maxLine)
	lines.Split(skipLongLines())
	for len(kept) <= maxBody && lines.Scan() {
		if len(lines.Bytes()) > 0 && keep(lines.Bytes()) {
			kept = append(kept, lines.Bytes()...)
			kept = append(kept, '\n')
		}
	}
	return kept, lines.Err()
}

// skipLongLines is like bufio.ScanLines, but returns an empty line in place of one that exceeds maxLine.
func skipLongLines() bufio.SplitFunc {
	isSkipping := false
	return func(data []byte, atEOF bool) (int, []byte, error) {
		advance, line, err := bufio.ScanLines(data, atEOF)
		switch {
		case advance == 0 && len(data) >= maxLine:
			isSkipping = true
			return len(data), nil, nil
		case advance > 0 && isSkipping:
			isSkipping = false
			return advance, []byte{}, nil
		}
		return advance, line, err
	}
}

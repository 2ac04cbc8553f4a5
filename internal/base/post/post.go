// Package post sends requests to servers outside of the cluster.
package post

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"sync/atomic"
)

// maxReason is how many bytes of a server's answer are returned.
const maxReason = 500

var (
	// ErrNoAnswer is returned if the server has not answered before the context ended. It may have accepted the
	// content all the same.
	ErrNoAnswer = errors.New("no answer in time")
	// errNoConnection means that the server has certainly not got the content.
	errNoConnection = errors.New("no connection in time")
)

// Answer is a complete response.
type Answer struct {
	Code     int
	Status   string // with the code, such as "409 Conflict"
	Header   http.Header
	Reason   string   // the beginning of what the server writes; may be empty
	Location *url.URL // to which the server has moved; nil: it has not
}

// Do sends a POST request. The error does not have the URL, which may contain a password.
func Do(ctx context.Context, client *http.Client, to *url.URL, header http.Header, body []byte) (*Answer, error) {
	return Send(ctx, client, http.MethodPost, to, header, body)
}

// Send is Do with any method.
func Send(ctx context.Context, client *http.Client, method string, to *url.URL, header http.Header, body []byte) (*Answer, error) {
	var isConnecting atomic.Bool
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		GetConn: func(string) { isConnecting.Store(true) },
		GotConn: func(httptrace.GotConnInfo) { isConnecting.Store(false) },
	})
	request, err := http.NewRequestWithContext(ctx, method, to.String(), bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	request.Header = header
	// It is not sent, but lets the client try again if the server has just closed an idle connection.
	request.Header["Idempotency-Key"] = nil
	response, err := client.Do(request)
	isLate := errors.Is(err, context.DeadlineExceeded)
	switch {
	case isLate && isConnecting.Load():
		return nil, errNoConnection
	case isLate:
		return nil, ErrNoAnswer
	case err != nil:
		return nil, errors.Unwrap(err)
	}
	defer response.Body.Close()
	reason, _ := io.ReadAll(io.LimitReader(response.Body, maxReason)) // if that fails, the status is enough
	location, _ := response.Location()                                // fails if there is none
	return &Answer{
		Code:     response.StatusCode,
		Status:   response.Status,
		Header:   response.Header,
		Reason:   string(bytes.TrimSpace(reason)),
		Location: location,
	}, nil
}

// Hangs reports whether a server leaves a request without content unanswered until the context ends. The request has
// the method OPTIONS, which has no effect. An error is an answer, too.
func Hangs(ctx context.Context, client *http.Client, at *url.URL) bool {
	request, err := http.NewRequestWithContext(ctx, http.MethodOptions, at.String(), nil)
	if err != nil {
		return false
	}
	response, err := client.Do(request)
	if err != nil {
		return ctx.Err() != nil
	}
	response.Body.Close()
	return false
}

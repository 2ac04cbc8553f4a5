package remote

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/base/post"
)

// maxRetryAfter limits how long a server can make the agent wait.
const maxRetryAfter = time.Hour

// errRefused is wrapped by errors after which a batch is not sent again.
var errRefused = errors.New("refused")

// busyError is the error of a server that says when it wants the next request.
type busyError struct {
	error
	retryAfter time.Duration
}

// endpoint is the address of a receiver.
type endpoint struct {
	url    *url.URL
	client *http.Client
}

// post sends a request. An error means that there is no complete response, and that another attempt may
// succeed.
func (e endpoint) post(ctx context.Context, header http.Header, body []byte) (*post.Answer, error) {
	return post.Do(ctx, e.client, e.url, header, body)
}

// describe returns the status and what the server writes, such as "409 Conflict: out of order sample".
func describe(answer *post.Answer) string {
	reason := answer.Status
	if answer.Reason != "" {
		reason += ": " + answer.Reason
	}
	if advice := adviceFor(answer); advice != "" {
		reason += "; " + advice
	}
	return reason
}

// adviceFor says what the user can do about a response, or returns "".
func adviceFor(response *post.Answer) string {
	switch response.Code {
	case http.StatusUnauthorized, http.StatusForbidden:
		return "check the credentials in --remote.config.file"
	case http.StatusNotFound, http.StatusMethodNotAllowed:
		return "check the path and the database in the URL"
	}
	target := response.Location
	if target == nil {
		return ""
	}
	return fmt.Sprintf("the server has moved: set the URL to %s://%s%s", target.Scheme, target.Host, target.Path)
}

func isSuccess(answer *post.Answer) bool { return answer.Code/100 == 2 }

// errorOf returns nil if the server has accepted the batch. The server may accept it later if its status is 429,
// 5xx or one of retryable.
func errorOf(answer *post.Answer, retryable ...int) error {
	if isSuccess(answer) {
		return nil
	}
	reason := errors.New(describe(answer))
	if slices.Contains(retryable, answer.Code) {
		return reason
	}
	if answer.Code != http.StatusTooManyRequests && answer.Code/100 != 5 {
		return fmt.Errorf("%w: %w", errRefused, reason)
	}
	if after := parseRetryAfter(answer.Header); after > 0 {
		return busyError{error: reason, retryAfter: after}
	}
	return reason
}

// parseRetryAfter returns 0 if the header is missing or invalid.
func parseRetryAfter(header http.Header) time.Duration {
	value := header.Get("Retry-After")
	if seconds, err := strconv.Atoi(value); err == nil {
		return time.Duration(min(max(seconds, 0), int(maxRetryAfter.Seconds()))) * time.Second
	}
	end, err := http.ParseTime(value)
	if err != nil {
		return 0
	}
	now, err := http.ParseTime(header.Get("Date")) // by the clock of the server, which may differ
	if err != nil {
		now = time.Now()
	}
	return min(max(end.Sub(now), 0), maxRetryAfter)
}

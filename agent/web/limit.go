package web

import (
	"context"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/base/hostaddr"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

const (
	// maxRequests is how many requests are answered at the same time. HTTP/2 has several for each connection.
	maxRequests = maxConnections
	// maxAdmitted also counts those that wait for the check of their password, or have just been interrupted.
	maxAdmitted = 2 * maxRequests
	// maxHeldMemory is how many bytes of responses wait for clients that read slowly. Scrapes of the whole cluster
	// have maxScrapeMemory instead, so that other requests do not interrupt them.
	maxHeldMemory   = 16 << 20
	maxScrapeMemory = 16 << 20
	// maxRenderings is how many pages are rendered at the same time. In a large incident each takes megabytes.
	maxRenderings = 1
	// maxHistories is the same for requests for the history.
	maxHistories = 1
	// maxQuestions is how many other nodes are asked at the same time.
	maxQuestions = 8
)

// admit refuses requests before their password is checked. Passwords are checked one at a time, and a request
// waits for that even if its connection has been closed.
func admit(h http.Handler) http.Handler {
	admitted := make(slots, maxAdmitted)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if len(r.Header) > maxHeaderFields {
			w.Header().Set("Connection", "close")
			http.Error(w, fmt.Sprintf("the request has %d header fields, and the limit is %d", len(r.Header), maxHeaderFields), http.StatusRequestHeaderFieldsTooLarge)
			return
		}
		select {
		case admitted <- struct{}{}:
			defer admitted.release()
			h.ServeHTTP(w, r)
		default:
			// Without a body, for which an HTTP/2 client could make this wait.
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	})
}

// limitRequests limits the requests that h answers at the same time.
func (s *server) limitRequests(h http.Handler) http.Handler {
	requests := newFairLimit(maxRequests)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := context.WithCancel(r.Context())
		defer cancel()
		interruptWriting := interrupter(w)
		interrupt := func() {
			cancel() // the request may still wait for its turn, also if the client has gone
			interruptWriting()
		}
		defer requests.begin(hostaddr.Host(r.RemoteAddr), 1, interrupt)()
		h.ServeHTTP(w, r.WithContext(ctx))
		if r.ProtoMajor > 1 {
			// Otherwise the end of the response is sent when the request does not count any longer.
			_ = http.NewResponseController(w).Flush() // an error means that the client is gone
		}
	})
}

// hold notes that a response takes memory until it is sent. If there is too much, the client may be
// interrupted. The caller calls the returned function at the end.
func (s *server) hold(w http.ResponseWriter, r *http.Request, size int) (sent func()) {
	return s.heldMemory.begin(hostaddr.Host(r.RemoteAddr), size, interrupter(w))
}

// interrupter returns a function that ends a response, also while it is being written.
func interrupter(w http.ResponseWriter) func() {
	client := http.NewResponseController(w)
	return func() { _ = client.SetWriteDeadline(time.Now()) } // fails only in tests, which have no connection
}

// slots limits how many requests of one kind are answered at the same time.
type slots chan struct{}

// acquire waits for a slot. It returns the error of ctx if there is none before ctx ends.
func (s slots) acquire(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	select {
	case s <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (s slots) release() { <-s }

// apply makes requests wait for a slot. It answers 503 if there is none in time.
func (s slots) apply(h http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := context.WithTimeout(r.Context(), responseTimeout(r))
		defer cancel()
		if err := s.acquire(ctx); err != nil {
			http.Error(w, fmt.Sprintf("too many requests like this one are waiting: this node answers %d at a time", cap(s)), http.StatusServiceUnavailable)
			return
		}
		defer s.release()
		h(w, r.WithContext(ctx))
	}
}

// responseTimeout returns how long the client waits for the response: as long as it
// says, but not longer than other requests may take.
func responseTimeout(r *http.Request) time.Duration {
	seconds, err := strconv.ParseFloat(r.Header.Get("X-Prometheus-Scrape-Timeout-Seconds"), 64)
	valid := err == nil && seconds > 0 && seconds < writeTimeout.Seconds() // false for NaN, too
	if !valid {
		return writeTimeout
	}
	return time.Duration(seconds * float64(time.Second))
}

// lookUp returns the view to a request that has no slot yet, and an empty one if ctx ends first. Each view is
// a copy with all nodes, so only one is made at a time.
func (s *server) lookUp(ctx context.Context) clusterview.View {
	if s.lookups.acquire(ctx) != nil {
		return clusterview.View{}
	}
	defer s.lookups.release()
	return s.View()
}

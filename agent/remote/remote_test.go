package remote

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/go-kit/log"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// What a server refuses for good is lost, and does not hold up what comes after it. Otherwise nothing is lost.
func TestStatuses(t *testing.T) {
	const (
		lost  = "2"
		waits = "1 2"
	)
	for status, want := range map[int]struct{ prometheus, influxDB string }{
		http.StatusMovedPermanently:      {lost, lost},
		http.StatusBadRequest:            {lost, lost},
		http.StatusUnauthorized:          {lost, waits},
		http.StatusForbidden:             {lost, waits},
		http.StatusNotFound:              {lost, waits},
		http.StatusRequestTimeout:        {lost, lost},
		http.StatusConflict:              {lost, lost},
		http.StatusRequestEntityTooLarge: {lost, lost},
		http.StatusUnprocessableEntity:   {lost, lost},
		http.StatusTooManyRequests:       {waits, waits},
		http.StatusInternalServerError:   {waits, waits},
		http.StatusBadGateway:            {waits, waits},
		http.StatusServiceUnavailable:    {waits, waits},
		http.StatusGatewayTimeout:        {waits, waits},
		599:                              {waits, waits},
	} {
		for name, want := range map[string]string{"prometheus": want.prometheus, "influxdb": want.influxDB} {
			t.Run(fmt.Sprint(name, " ", status), func(t *testing.T) {
				s := newStorage(t)
				cfg := Config{PrometheusURLs: parseURL(t, s.URL)}
				if name == "influxdb" {
					cfg = Config{InfluxDBURLs: parseURL(t, s.URL)}
				}
				c := newClock(t, cfg)
				s.respond(status, "", nil)
				c.run(t, 1)
				if requests := s.respond(0, "", nil); requests != 1 {
					t.Errorf("%d requests for one batch", requests)
				}
				c.run(t, 1)
				if requests, want := s.respond(0, "", nil), len(strings.Fields(want)); requests != want {
					t.Errorf("%d requests when the server works again, want %d", requests, want)
				}
				if lost := c.lost(); lost != float64(2-len(strings.Fields(want))) {
					t.Errorf("%v batches were lost", lost)
				}
			})
		}
	}
}

// Everything arrives in order after an outage, also if the agent is restarted during it.
func TestOutage(t *testing.T) {
	s := newStorage(t)
	cfg := Config{PrometheusURLs: parseURL(t, s.URL), Dir: t.TempDir()}
	before := newClock(t, cfg)
	s.respond(http.StatusServiceUnavailable, "", nil)
	before.run(t, 3)
	after := newClock(t, cfg)
	after.now = before.now
	after.interval.Set(3)
	after.run(t, 1)
	s.respond(0, "", nil)
	after.run(t, 1)
	if got := s.values(t); got != "1 2 3 4 5" {
		t.Errorf("the storage got %s", got)
	}
	if waiting := testutil.ToFloat64(after.target().queue.waiting); waiting != 0 || after.lost() != 0 {
		t.Errorf("%v batches wait, %v were lost", waiting, after.lost())
	}
}

// The oldest batches make place for new ones.
func TestFullQueue(t *testing.T) {
	s := newStorage(t)
	c := newClock(t, Config{PrometheusURLs: parseURL(t, s.URL)})
	s.respond(http.StatusServiceUnavailable, "", nil)
	c.run(t, 1)
	c.target().queue.maxSize = 3*c.target().queue.size + 10
	c.run(t, 5)
	s.respond(0, "", nil)
	c.run(t, 4) // the first of them may be too early
	if got := s.values(t); !strings.HasSuffix(got, "8 9 10") || strings.HasPrefix(got, "1 ") || c.lost() == 0 {
		t.Errorf("the storage got %s, and %v batches were lost", got, c.lost())
	}
	if size := c.target().queue.size; size != 0 {
		t.Errorf("the empty queue has %d bytes", size)
	}
}

// A server that does not work is asked less and less often, or when it wants.
func TestBackoff(t *testing.T) {
	for name, c := range map[string]struct {
		status int
		header http.Header
		want   string // a letter for each interval: r is a request
	}{
		"no header":            {http.StatusServiceUnavailable, nil, "rr-r--r---r---r-"},
		"seconds":              {http.StatusTooManyRequests, http.Header{"Retry-After": {"60"}}, "r----r----r----r"},
		"seconds with 5xx":     {http.StatusServiceUnavailable, http.Header{"Retry-After": {"60"}}, "r----r----r----r"},
		"a date":               {http.StatusTooManyRequests, http.Header{"Date": {"Mon, 05 Jan 2026 10:00:00 GMT"}, "Retry-After": {"Mon, 05 Jan 2026 10:01:00 GMT"}}, "r----r----r----r"},
		"a date that has been": {http.StatusTooManyRequests, http.Header{"Retry-After": {"Mon, 05 Jan 2009 10:01:00 GMT"}}, "rr-r--r---r---r-"},
		"nonsense":             {http.StatusTooManyRequests, http.Header{"Retry-After": {"soon"}}, "rr-r--r---r---r-"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newStorage(t)
			clock := newClock(t, Config{PrometheusURLs: parseURL(t, s.URL)})
			got := ""
			for range c.want {
				s.respond(c.status, "", c.header)
				clock.run(t, 1)
				if s.respond(0, "", nil) > 0 {
					got += "r"
				} else {
					got += "-"
				}
			}
			if got != c.want {
				t.Errorf("requests: %s, want %s", got, c.want)
			}
		})
	}
}

// No server can stop the agent for more than an hour.
func TestLongRetryAfter(t *testing.T) {
	for _, value := range []string{"99999999999999", "Fri, 01 Jan 2999 00:00:00 GMT"} {
		if got := parseRetryAfter(http.Header{"Retry-After": {value}}); got != time.Hour {
			t.Errorf("%s: %v", value, got)
		}
	}
}

// The log has each reason once while the storage does not work, and a line whenever something is lost.
func TestLog(t *testing.T) {
	s := newStorage(t)
	var logged bytes.Buffer
	c := newClock(t, Config{PrometheusURLs: parseURL(t, strings.Replace(s.URL, "://", "://user:secret@", 1)+"?p=secret"), Logger: log.NewLogfmtLogger(&logged)})
	for _, step := range []struct {
		name   string
		status int
		reason string
		want   []string // parts of the lines
	}{
		{"works", 0, "", nil},
		{"fails", 503, "starting since 10 s", []string{`level=warn target=HOST queue=prometheus-1 msg="long-term storage does not accept series; they wait on the disk" err="503 Service Unavailable: starting since 10 s"`}},
		{"fails for the same reason", 503, "starting since 70 s", nil},
		{"fails for another reason", 500, "disk full", []string{`err="500 Internal Server Error: disk full"`}},
		{"works again", 0, "", []string{"accepts series again"}},
		{"refuses a batch", 409, "out of order", []string{`msg="series for long-term storage are lost" batches=1 err="refused: 409 Conflict: out of order"`}},
		{"refuses the next one, too", 409, "out of order", []string{"are lost"}},
		{"wants credentials", 401, "", []string{"401 Unauthorized; check the credentials in --remote.config.file"}},
	} {
		logged.Reset()
		s.respond(step.status, step.reason, nil)
		c.now = c.now.Add(time.Minute)
		c.run(t, 1)
		text := strings.ReplaceAll(logged.String(), s.Listener.Addr().String(), "HOST")
		if strings.Count(text, "\n") != len(step.want) {
			t.Errorf("%s: want %d lines, got:\n%s", step.name, len(step.want), text)
		}
		for _, want := range step.want {
			if !strings.Contains(text, want) {
				t.Errorf("%s: want %s, got:\n%s", step.name, want, text)
			}
		}
		if strings.Contains(text, "secret") {
			t.Errorf("%s: %s", step.name, text)
		}
	}
	logged.Reset()
	s.Close()
	c.run(t, 1)
	if text := logged.String(); !strings.Contains(text, "connection refused") || strings.Contains(text, "secret") {
		t.Errorf("the server is down: %s", text)
	}
}

// A redirect would need the URL in the configuration to be changed. Its credentials are not logged.
func TestRedirect(t *testing.T) {
	s := newStorage(t)
	var logged bytes.Buffer
	c := newClock(t, Config{PrometheusURLs: parseURL(t, s.URL), Logger: log.NewLogfmtLogger(&logged)})
	s.respond(http.StatusMovedPermanently, "", http.Header{"Location": {"https://user:secret@metrics.example.org/write?token=secret"}})
	c.run(t, 1)
	if text := logged.String(); !strings.Contains(text, "set the URL to https://metrics.example.org/write\"") {
		t.Errorf("logged: %s", text)
	}
}

// Series end in the storage when the agent stops for good, and continue after a restart.
func TestEndOfSeries(t *testing.T) {
	for name, c := range map[string]struct {
		isForGood bool
		status    int
		want      string
	}{
		"restart":                        {false, 0, ""},
		"for good":                       {true, 0, "stale"},
		"for good, the storage is down":  {true, 503, "2 stale"},
		"a restart, the storage is down": {false, 503, "2"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newStorage(t)
			cfg := Config{PrometheusURLs: parseURL(t, s.URL), Dir: t.TempDir()}
			cfg.StopsForGood = func(context.Context) bool { return c.isForGood }
			clock := newClock(t, cfg)
			clock.now = clock.now.Add(-time.Hour)
			clock.run(t, 1)
			s.respond(c.status, "", nil)
			if c.status != 0 {
				clock.run(t, 1)
			}
			stopped, cancel := context.WithCancel(t.Context())
			cancel()
			clock.writer.Run(stopped)
			if c.status != 0 { // what waits is sent when the agent is installed again
				s.respond(0, "", nil)
				newWriter(t, cfg).deliver(t.Context(), nil, time.Now())
			}
			if got := s.values(t); got != c.want {
				t.Errorf("the storage got %q, want %q", got, c.want)
			}
		})
	}
}

// A server may close a connection that was idle, just when the next batch is sent.
func TestClosedConnection(t *testing.T) {
	s := newStorage(t)
	c := newClock(t, Config{PrometheusURLs: parseURL(t, s.URL)})
	var logged bytes.Buffer
	c.target().report.logger = log.NewLogfmtLogger(&logged)
	for range 50 {
		c.run(t, 1)
		s.CloseClientConnections()
	}
	if logged.Len() > 0 {
		t.Errorf("logged: %s", &logged)
	}
	if header := s.requests[0].Header; len(header["Idempotency-Key"]) > 0 {
		t.Errorf("sent %v", header)
	}
}

// An agent that is stopped while it sends stores the batch.
func TestStopWhileSending(t *testing.T) {
	s := newStorage(t)
	c := newClock(t, Config{PrometheusURLs: parseURL(t, s.URL)})
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	c.writer.sendAll(ctx, c.now)
	c.run(t, 1)
	if got := s.values(t); got != "0 1" {
		t.Errorf("the storage got %q", got)
	}
}

// Samples are never sent after newer ones: most receivers would refuse them.
func TestClockGoesBack(t *testing.T) {
	s := newStorage(t)
	c := newClock(t, Config{PrometheusURLs: parseURL(t, s.URL)})
	c.run(t, 1)
	c.now = c.now.Add(-time.Minute - time.Second)
	c.run(t, 5)
	if got := s.values(t); got != "1 6" || c.lost() != 4 {
		t.Errorf("back by a minute: the storage got %s, and %v were lost", got, c.lost())
	}
	s.respond(0, "", nil)
	c.now = c.now.Add(-24 * time.Hour)
	c.run(t, 2)
	if got := s.values(t); got != "7 8" {
		t.Errorf("back by a day: the storage got %s", got)
	}
}

package kube

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
	"unicode"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/network/probe"
	"github.com/grapevine-mesh/grapevine/test/try"
)

func TestHealth(t *testing.T) {
	for name, c := range map[string]struct {
		code       int
		body       string
		wantFailed []string
		wantErr    string
		wantStatus health.Status
	}{
		"healthy":             {200, "ok", nil, "", health.OK},
		"healthy, verbose":    {200, "[+]ping ok\n[+]etcd ok\nhealthz check passed\n", nil, "", health.OK},
		"failed checks":       {500, "[+]ping ok\n[-]etcd failed: reason withheld\n[-]log failed\n", []string{"etcd", "log"}, "", health.OK},
		"something else":      {200, "<html>", nil, `did not return a health report: /livez, 200, "<html>"`, health.Critical},
		"error":               {500, "panic", nil, `returned an error: /livez, 500, "panic"`, health.Critical},
		"overloaded":          {429, "", nil, "is overloaded: 429 for /livez", health.Warning},
		"rejects credentials": {401, "", nil, "rejected the credentials: 401 for /livez", health.Unknown},
		"denies access":       {403, `{"message": "no permission"}`, nil, "denied access: 403 for /livez, no permission", health.Unknown},
	} {
		failed, err := Health(&probe.Answer{Code: c.code, Body: []byte(c.body)}, "/livez")
		if !slices.Equal(failed, c.wantFailed) {
			t.Errorf("%s: failed are %q", name, failed)
		}
		apiErr, _ := errors.AsType[*Error](err)
		switch {
		case c.wantErr == "":
			if err != nil {
				t.Errorf("%s: %v", name, err)
			}
		case apiErr == nil || apiErr.Summary+": "+apiErr.Details != c.wantErr || apiErr.Status() != c.wantStatus:
			t.Errorf("%s: %v, want %v: %s", name, err, c.wantStatus, c.wantErr)
		}
	}
}

// brokenServer is a server that answers as no component of Kubernetes does.
type brokenServer struct {
	response string
	repeated string // sent without end after the response
	isSlow   bool   // there is a pause after each repetition
}

func (s brokenServer) serve(listener net.Listener) {
	conn, err := listener.Accept()
	if err != nil {
		return
	}
	defer conn.Close()
	_, _ = conn.Read(make([]byte, 4096))
	_, err = io.WriteString(conn, s.response)
	chunk := strings.Repeat(s.repeated, 1000)
	if s.isSlow {
		chunk = s.repeated
	}
	for err == nil && chunk != "" {
		_, err = io.WriteString(conn, chunk)
		if s.isSlow {
			time.Sleep(100 * time.Millisecond)
		}
	}
}

func TestBrokenServers(t *testing.T) {
	const head = "HTTP/1.1 200 OK\r\n"
	for name, server := range map[string]brokenServer{
		"closes":            {},
		"SSH":               {response: "SSH-2.0-OpenSSH_9.2p1\r\n"},
		"HTML":              {response: head + "Content-Type: text/html\r\n\r\n<html>It works!</html>"},
		"terminal codes":    {response: head + "\r\n\x1b]0;owned\x07\x00\xff\xfe\r\n"},
		"redirect":          {response: "HTTP/1.1 302 Found\r\nLocation: /livez\r\nContent-Length: 0\r\n\r\n"},
		"less than it says": {response: head + "Content-Length: 100\r\n\r\n[+]ping ok\n"},
		"endless body":      {response: head + "\r\n", repeated: "[+]ping ok\n"},
		"endless headers":   {response: head, repeated: "X-More: of the same\r\n"},
		"endless continue":  {repeated: "HTTP/1.1 100 Continue\r\n\r\n"},
		"slow body":         {response: head + "\r\n", repeated: "[", isSlow: true},
	} {
		t.Run(name, func(t *testing.T) {
			listener, err := net.Listen("tcp", "127.0.0.1:0")
			try.Must(t, err)
			var serving sync.WaitGroup
			serving.Go(func() { server.serve(listener) })
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			answer := probe.Get(ctx, "http://"+listener.Addr().String()+"/healthz")
			_ = listener.Close()
			serving.Wait()
			_, err = Health(&answer, "/healthz")
			apiErr, ok := errors.AsType[*Error](err)
			if !ok || apiErr.Status() != health.Critical {
				t.Fatalf("%v", err)
			}
			isUnprintable := func(r rune) bool { return !unicode.IsPrint(r) }
			if strings.ContainsFunc(apiErr.Error(), isUnprintable) {
				t.Errorf("%q", apiErr.Error())
			}
		})
	}
}

func TestErrorsOfRequests(t *testing.T) {
	status := func(reason string) string {
		return `{"kind": "Status", "status": "Failure", "reason": "` + reason + `", "message": "no"}`
	}
	for name, c := range map[string]struct {
		method             string
		code               int
		body               string
		is                 func(error) bool
		wantStart, wantWhy string
	}{
		"missing":        {"GET", 404, status("NotFound"), apierrors.IsNotFound, "returned an error: /a, 404", "no"},
		"only the code":  {"GET", 404, status(""), apierrors.IsNotFound, "returned an error: /a, 404", "no"},
		"a proxy":        {"GET", 404, "<html>", apierrors.IsNotFound, "returned an error: /a, 404", "the server could not find the requested resource"},
		"denied":         {"GET", 403, status("Forbidden"), apierrors.IsForbidden, "denied access: 403 for /a, no", "no"},
		"rejected":       {"PUT", 401, status("Unauthorized"), apierrors.IsUnauthorized, "rejected the credentials: 401 for /a", "no"},
		"exists":         {"POST", 409, status("AlreadyExists"), apierrors.IsAlreadyExists, "returned an error: /a, 409", "no"},
		"overloaded":     {"GET", 429, status("TooManyRequests"), apierrors.IsTooManyRequests, "is overloaded: 429 for /a", "no"},
		"something else": {"GET", 200, "<html>", func(err error) bool { return !apierrors.IsNotFound(err) }, "did not return an object: /a", `/a is no object of Kubernetes: "<html>"`},
	} {
		t.Run(name, func(t *testing.T) {
			client := openServer(t, func(w http.ResponseWriter, _ *http.Request) {
				w.WriteHeader(c.code)
				fmt.Fprint(w, c.body)
			})
			err := client.Call(t.Context(), c.method, "/a", nil, &namedObject{})
			apiErr, ok := errors.AsType[*Error](err)
			if !ok || apiErr.Method != c.method || !c.is(err) {
				t.Fatalf("%#v", err)
			}
			if !strings.HasPrefix(err.Error(), "the API server "+c.wantStart) || Cause(err).Error() != c.wantWhy {
				t.Errorf("%q, caused by %q", err, Cause(err))
			}
		})
	}
}

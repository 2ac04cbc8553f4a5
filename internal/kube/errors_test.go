package kube

import (
	"context"
	"errors"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
	"unicode"

	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/probe"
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

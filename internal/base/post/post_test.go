package post

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/url"
	"testing"
	"testing/synctest"
	"time"
)

// Only a server that has taken the connection may have got the content.
func TestTimeout(t *testing.T) {
	for _, want := range []error{ErrNoAnswer, errNoConnection} {
		synctest.Test(t, func(t *testing.T) {
			dial := func(context.Context, string, string) (net.Conn, error) {
				if errors.Is(want, errNoConnection) {
					<-t.Context().Done()
					return nil, t.Context().Err()
				}
				client, server := net.Pipe()
				go func() { _, _ = io.Copy(io.Discard, server) }()
				return client, nil
			}
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			client := &http.Client{Transport: &http.Transport{DialContext: dial}}
			if _, err := Do(ctx, client, &url.URL{Scheme: "http", Host: "server"}, http.Header{}, nil); !errors.Is(err, want) {
				t.Errorf("got %v, want %v", err, want)
			}
		})
	}
}

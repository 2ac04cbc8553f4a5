package probe

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// If an address of a name does not answer, time is left for the others.
func TestDialInTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		dead, alive := netip.MustParseAddr("192.0.2.1"), netip.MustParseAddr("192.0.2.2")
		var tried []netip.Addr
		conn, err := dialInTurn(ctx, []netip.Addr{dead, dead, alive}, func(ctx context.Context, ip netip.Addr) (net.Conn, error) {
			tried = append(tried, ip)
			if ip == dead {
				<-ctx.Done()
				return nil, ctx.Err()
			}
			return &net.TCPConn{}, ctx.Err()
		})
		if conn == nil || err != nil || len(tried) != 3 {
			t.Errorf("%v after %v", err, tried)
		}
	})
}

// Requests and connections to a name have a deadline for resolving and dialing.
func TestConnectToName(t *testing.T) {
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	host := strings.Replace(server.Listener.Addr().String(), "127.0.0.1", "localhost", 1)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	client, transport := NewClient(nil)
	defer transport.CloseIdleConnections()
	hasDeadline := false
	transport.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		_, hasDeadline = ctx.Value(deadlineKey{}).(time.Time)
		return dial(ctx, network, address)
	}
	if a := GetWith(ctx, client, "http://"+host); a.Code != http.StatusNotFound || a.Dial == 0 || !hasDeadline {
		t.Errorf("%+v, has a deadline: %v", a, hasDeadline)
	}
	if a := Connect(ctx, host, nil); a.Err != nil || a.Dial == 0 {
		t.Errorf("%+v", a)
	}
}

// The connection to a name server is not taken for that to the server.
func TestSilentNameServer(t *testing.T) {
	nameServer, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer nameServer.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
	defer cancel()
	dialer := net.Dialer{Resolver: &net.Resolver{}} // lookups outlast the test, so they must not read net.DefaultResolver
	usual := net.DefaultResolver
	defer func() { net.DefaultResolver = usual }()
	net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, _, _ string) (net.Conn, error) {
		defer cancel() // the request ends while it waits for the response
		return dialer.DialContext(ctx, "udp", nameServer.LocalAddr().String())
	}}
	if a := Connect(ctx, "api.example.internal:6443", nil); !a.IsUnresolved() || a.Dial != 0 {
		t.Errorf("%+v", a)
	}
}

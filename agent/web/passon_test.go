package web

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"testing"

	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

// A node that does not have the metrics of all nodes passes scrapes on to one that
// does. If that fails, it answers with what it has, and says so.
func TestPassOn(t *testing.T) {
	cfg, _ := testConfig()
	_, complete := New(cfg)
	cfg, _ = testConfig()
	partialView := func() clusterview.View {
		v := testView()
		v.Complete = false
		v.Nodes[1].Snapshot = nil
		return v
	}
	cfg.View = partialView
	_, incomplete := New(cfg)
	dialServer := func(h http.Handler) func(context.Context) (net.Conn, error) {
		addr, stop := startServer(t, h, "")
		t.Cleanup(func() {
			if err := stop(); err != nil {
				t.Error(err)
			}
		})
		return func(ctx context.Context) (net.Conn, error) { return new(net.Dialer).DialContext(ctx, "tcp", addr) }
	}
	dialWithoutAnswer := func(ctx context.Context) (net.Conn, error) {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	dialNobody := func(context.Context) (net.Conn, error) { return nil, errors.New("no keeper") }
	broken := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = w.Write(make([]byte, 100_000))
		panic(http.ErrAbortHandler)
	})
	for name, tc := range map[string]struct {
		dialKeeper func(context.Context) (net.Conn, error)
		target     string
		want       string // "" if the response is interrupted
	}{
		"all nodes":          {dialServer(complete), "/metrics", `grapevine_etcd_up{node="b"} 4`},
		"another node":       {dialServer(complete), "/metrics?node=b", `grapevine_etcd_up{node="b"} 4`},
		"this node":          {nil, "/metrics?node=a", `grapevine_etcd_up{node="a"} 2`},
		"not complete":       {dialServer(incomplete), "/metrics", `grapevine_mesh_scrape_complete{node="a"} 0`},
		"no answer":          {dialWithoutAnswer, "/metrics", `grapevine_mesh_scrape_complete{node="a"} 0`},
		"nobody is there":    {dialNobody, "/metrics", `grapevine_mesh_scrape_complete{node="a"} 0`},
		"ends in the middle": {dialServer(broken), "/metrics", ""},
	} {
		t.Run(name, func(t *testing.T) {
			cfg, _ := testConfig()
			cfg.View = partialView
			cfg.DialKeeper = tc.dialKeeper
			conn, err := dialServer(newHandler(cfg))(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			transport := &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) { return conn, nil }}
			defer transport.CloseIdleConnections()
			r, err := http.NewRequestWithContext(t.Context(), "GET", "http://node"+tc.target, http.NoBody)
			if err != nil {
				t.Fatal(err)
			}
			r.Header.Set("X-Prometheus-Scrape-Timeout-Seconds", "4")
			response, err := transport.RoundTrip(r)
			if err != nil {
				t.Fatal(err)
			}
			defer response.Body.Close()
			text, err := io.ReadAll(response.Body)
			if !bytes.Contains(text, []byte(tc.want)) || (err != nil) != (tc.want == "") {
				t.Errorf("%v, want %s, got\n%.5000s", err, tc.want, text)
			}
		})
	}
}

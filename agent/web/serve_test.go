package web

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/go-kit/log"

	"github.com/grapevine-mesh/grapevine/internal/base/pki"
)

// passwordHash is bcrypt of "secret" at the lowest cost.
const passwordHash = "$2a$04$2y3SQLHHsNL/ohx0jgIiheEscCod.1wf7RLbOrHRfxBevWXRR/CqG"

// writeTLSConfig writes a certificate for 127.0.0.1 and a configuration with TLS
// and one user. It returns the path of the configuration and the authority to trust.
func writeTLSConfig(t *testing.T) (string, *x509.CertPool) {
	t.Helper()
	dir := t.TempDir()
	if err := errors.Join(pki.NewCA(dir, time.Hour), pki.NewCertificate(dir, "n1", []string{"127.0.0.1"}, time.Minute)); err != nil {
		t.Fatal(err)
	}
	ca, err := os.ReadFile(filepath.Join(dir, pki.CAFile))
	if err != nil {
		t.Fatal(err)
	}
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM(ca)
	return writeFile(t, dir, "web.yml", `
tls_server_config:
  cert_file: n1.crt
  key_file: n1.key
basic_auth_users:
  prometheus: `+passwordHash+`
`), pool
}

func writeFile(t *testing.T, dir, name, content string) string {
	t.Helper()
	path := filepath.Join(dir, name)
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// startServer runs h on a port of its own. stop ends it and returns what Serve did.
func startServer(t *testing.T, h http.Handler, configFile string) (addr string, stop func() error) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { done <- Serve(ctx, l, h, configFile, log.NewNopLogger()) }()
	return l.Addr().String(), func() error {
		cancel()
		select {
		case err := <-done:
			return err
		case <-time.After(10 * time.Second):
			t.Fatal("Serve does not end")
			return nil
		}
	}
}

func TestServeTLSAndBasicAuth(t *testing.T) {
	configFile, pool := writeTLSConfig(t)
	cfg, _ := testConfig()
	addr, stop := startServer(t, newHandler(cfg), configFile)
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: pool}, ForceAttemptHTTP2: true}
	client := &http.Client{Transport: transport, Timeout: 10 * time.Second}
	for _, tc := range []struct {
		user, password string
		code           int
	}{{"prometheus", "secret", 200}, {"prometheus", "guess", 401}, {"", "", 401}} {
		r, err := http.NewRequest("GET", "https://"+addr+"/metrics", nil)
		if err != nil {
			t.Fatal(err)
		}
		if tc.user != "" {
			r.SetBasicAuth(tc.user, tc.password)
		}
		w, err := client.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		body, err := io.ReadAll(w.Body)
		w.Body.Close()
		if err != nil || w.StatusCode != tc.code {
			t.Errorf("%s:%s: %d, want %d (%v)", tc.user, tc.password, w.StatusCode, tc.code, err)
		}
		if tc.code == 200 && !bytes.Contains(body, []byte(`grapevine_node_up{node="b"} 1`)) {
			t.Errorf("got:\n%s", body)
		}
	}
	transport.CloseIdleConnections()
	if err := stop(); err != nil {
		t.Error(err)
	}
}

// The names in a URL take memory many times over, on up to 200 open pages.
func TestServeRefusesLongHeaders(t *testing.T) {
	addr, stop := startServer(t, http.NotFoundHandler(), "")
	w, err := http.Get("http://" + addr + "/events?node=" + strings.Repeat("a", 2*maxHeader))
	if err != nil || w.StatusCode != http.StatusRequestHeaderFieldsTooLarge {
		t.Fatal(w, err)
	}
	w.Body.Close()
	if err := stop(); err != nil {
		t.Error(err)
	}
}

// A request that is not finished when the program is stopped gets its response.
func TestServeStopsGracefully(t *testing.T) {
	entered := make(chan struct{})
	leave := make(chan struct{})
	addr, stop := startServer(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		close(entered)
		<-leave
		_, _ = io.WriteString(w, "done")
	}), "")
	got := make(chan string, 1)
	transport := &http.Transport{}
	go func() {
		w, err := (&http.Client{Transport: transport}).Get("http://" + addr)
		if err != nil {
			got <- err.Error()
			return
		}
		defer w.Body.Close()
		body, _ := io.ReadAll(w.Body)
		got <- string(body)
	}()
	<-entered
	time.AfterFunc(200*time.Millisecond, func() { close(leave) })
	if err := stop(); err != nil {
		t.Error(err)
	}
	if body := <-got; body != "done" {
		t.Errorf("the request under way got %q", body)
	}
	transport.CloseIdleConnections()
	if c, err := net.Dial("tcp", addr); err == nil {
		c.Close()
		t.Error("the port is still open")
	}
}

// A request that will not end is cut off after three seconds.
func TestServeCutsOffAtTheDeadline(t *testing.T) {
	entered := make(chan struct{})
	addr, stop := startServer(t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		close(entered)
		<-r.Context().Done()
	}), "")
	c, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if _, err := io.WriteString(c, "GET / HTTP/1.1\r\nHost: x\r\n\r\n"); err != nil {
		t.Fatal(err)
	}
	<-entered
	start := time.Now()
	if err := stop(); err != nil {
		t.Error(err)
	}
	if took := time.Since(start); took < 2*time.Second {
		t.Errorf("stopped after %v, want 3s or more", took)
	}
}

func TestServeRefusesBadConfig(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	bad := writeFile(t, t.TempDir(), "web.yml", "no_such_key: 1\n")
	if err := Serve(t.Context(), l, http.NotFoundHandler(), bad, log.NewNopLogger()); err == nil {
		t.Error("served with a bad configuration")
	}
	if _, err := l.Accept(); err == nil {
		t.Error("the listener is still open")
	}
}

// One host that opens many connections and sends nothing leaves room for others.
func TestServeSilentHost(t *testing.T) {
	addr, stop := startServer(t, http.NotFoundHandler(), "")
	for range 2 * maxConnections {
		c, err := net.Dial("tcp", addr)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
	}
	other := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, 2)}}
	client := http.Client{Transport: &http.Transport{DialContext: other.DialContext, DisableKeepAlives: true}}
	began := time.Now()
	w, err := client.Get("http://" + addr)
	if err != nil {
		t.Fatal(err)
	}
	w.Body.Close()
	t.Log(time.Since(began))
	if err := stop(); err != nil {
		t.Error(err)
	}
}

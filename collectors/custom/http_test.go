package custom

import (
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/test/try"
)

func TestHTTP(t *testing.T) {
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/ok":
			fmt.Fprint(w, "all 17 shards are green")
		case "/bad":
			http.Error(w, "out of order", http.StatusServiceUnavailable)
		case "/moved":
			http.Redirect(w, r, "/ok", http.StatusFound)
		case "/echo":
			fmt.Fprintf(w, "%s %s %s", r.Method, r.Host, r.Header.Get("X-Token"))
		case "/drip":
			for r.Context().Err() == nil {
				fmt.Fprint(w, "x")
				_ = http.NewResponseController(w).Flush()
				time.Sleep(50 * time.Millisecond)
			}
		}
	}))
	t.Cleanup(server.Close)
	ca := filepath.Join(t.TempDir(), "ca.pem")
	try.Must(t, os.WriteFile(ca, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o600))
	left := time.Until(server.Certificate().NotAfter)
	for name, c := range map[string]struct {
		path    string
		request request
		status  health.Status
		words   string
	}{
		"ok":               {"/ok", request{Matches: `\d+ shards`}, health.OK, ""},
		"does not match":   {"/ok", request{Matches: `^\d+ shards`}, health.Critical, "a body that does not match"},
		"bad status":       {"/bad", request{}, health.Critical, `mine returned status 503: 503, "out of order"`},
		"wanted status":    {"/bad", request{Status: []int{200, 503}}, health.OK, ""},
		"redirect":         {"/moved", request{}, health.Critical, "returned status 302"},
		"headers":          {"/echo", request{Headers: map[string]string{"x-token": "abc", "host": "example.org"}, Matches: "GET example.org abc"}, health.OK, ""},
		"slow":             {"/ok", request{Thresholds: requestThresholds{Latency: check.Latency{Warning: time.Nanosecond}}}, health.Warning, "is slow: the answer took "},
		"too slow":         {"/drip", request{}, health.Critical, "does not answer: no answer within"},
		"certificate ends": {"/ok", request{Thresholds: requestThresholds{CertificateLeft: check.Remaining{Warning: left + time.Hour}}}, health.Warning, "has a certificate that expires in "},
		"untrusted":        {"/ok", request{CAFile: "/etc/passwd"}, health.Unknown, "cannot be asked: reading CA file"},
	} {
		t.Run(name, func(t *testing.T) {
			c.request.URL = check.URL(server.URL + c.path)
			if c.request.CAFile == "" {
				c.request.CAFile = check.Path(ca)
			}
			it := item{HTTP: &c.request}
			if c.path == "/drip" {
				it.Pace = shortPace
			}
			runItem(t, checktest.Env(), it).Expect("mine", c.status, c.words)
		})
	}
	runItem(t, checktest.Env(), item{HTTP: &request{URL: check.URL(server.URL)}}).Expect("mine", health.Critical, "does not answer: ", "unknown authority")
	runItem(t, checktest.Env(), item{HTTP: &request{URL: check.URL("http://" + refusingAddress(t))}}).Expect("mine", health.Critical, "connection refused")
}

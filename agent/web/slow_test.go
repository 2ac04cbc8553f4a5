package web

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

// largeView makes a response of 20 MB, which no socket's buffers hold.
func largeView() clusterview.View {
	family := health.Family{Name: "grapevine_large", Type: health.Gauge}
	for i := range 1000 {
		label := health.Label{Name: "series", Value: fmt.Sprintf("%0200d", i)}
		family.Series = append(family.Series, health.Series{Labels: []health.Label{label}})
	}
	schema := &health.Schema{Families: []health.Family{family}}
	v := clusterview.View{Complete: true}
	for i := range 100 {
		v.Nodes = append(v.Nodes, clusterview.Node{Name: fmt.Sprint("n", i), Snapshot: &health.Snapshot{Schema: schema, Values: make([]float64, 1000)}})
	}
	return v
}

// unreadResponse is the response to a client that reads nothing until mayRead is closed.
type unreadResponse struct {
	*httptest.ResponseRecorder
	began   chan<- struct{} // gets an element when the response begins
	mayRead <-chan struct{}
	once    sync.Once
}

func (w *unreadResponse) Write(p []byte) (int, error) {
	w.once.Do(func() { w.began <- struct{}{} })
	<-w.mayRead
	return w.ResponseRecorder.Write(p)
}

// However many clients read nothing, others are answered.
func TestUnreadResponses(t *testing.T) {
	cfg, _ := testConfig()
	h := newHandler(cfg)
	for _, path := range []string{"/metrics", "/metrics?node=a", "/metrics/local", "/sd", "/api/v1/status", "/api/v1/history", "/", "/page/page.css", "/runbooks/etcd"} {
		const clients = 100
		began := make(chan struct{}, clients)
		mayRead := make(chan struct{})
		var waiting sync.WaitGroup
		for range clients {
			waiting.Go(func() {
				w := &unreadResponse{ResponseRecorder: httptest.NewRecorder(), began: began, mayRead: mayRead}
				h.ServeHTTP(w, httptest.NewRequest("GET", path, nil))
			})
		}
		for range clients {
			<-began
		}
		if w := request(h, "GET", path); w.Body.Len() == 0 {
			t.Errorf("%s: no response: %d", path, w.Code)
		}
		close(mayRead)
		waiting.Wait()
	}
}

// Scrapes are answered although more clients than can connect read slowly, and connect again when they are
// interrupted.
func TestSlowClients(t *testing.T) {
	cfg, _ := testConfig()
	large := largeView()
	cfg.View = func() clusterview.View { return large }
	addr, stop := startServer(t, newHandler(cfg), "")
	done := make(chan struct{})
	connected := make(chan struct{}, 100*maxConnections)
	var clients sync.WaitGroup
	for range maxConnections + 50 {
		clients.Go(func() {
			for scrapeSlowly(t, addr, connected, done) {
			}
		})
	}
	for range maxConnections + 50 {
		<-connected
	}
	otherHost := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, 2)}}
	transport := &http.Transport{DialContext: otherHost.DialContext}
	for range 3 {
		response, err := (&http.Client{Transport: transport}).Get("http://" + addr + "/metrics")
		if err != nil {
			t.Fatal(err)
		}
		text, err := io.ReadAll(response.Body)
		response.Body.Close()
		if err != nil || response.StatusCode != http.StatusOK || !bytes.Contains(text, []byte(`node="n99"`)) {
			t.Errorf("%s, %d bytes, %v", response.Status, len(text), err)
		}
	}
	transport.CloseIdleConnections()
	close(done)
	clients.Wait()
	if err := stop(); err != nil {
		t.Error(err)
	}
}

// scrapeSlowly reads a response with 10 kB/s. It returns true when it is interrupted, and
// false when done is closed.
func scrapeSlowly(t *testing.T, addr string, connected chan<- struct{}, done <-chan struct{}) bool {
	c, err := net.Dial("tcp", addr)
	if err != nil {
		t.Error(err)
		return false
	}
	defer c.Close()
	_, _ = io.WriteString(c, "GET /metrics HTTP/1.1\r\nHost: x\r\n\r\n")
	select {
	case connected <- struct{}{}:
	default:
	}
	for {
		select {
		case <-done:
			return false
		case <-time.After(100 * time.Millisecond):
		}
		if _, err := c.Read(make([]byte, 1000)); err != nil {
			return true
		}
	}
}

// The kernel holds little of a response that is not read. By default it holds several megabytes.
func TestServeLimitsSocketBuffers(t *testing.T) {
	written := make(chan int, 1)
	addr, stop := startServer(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(time.Second))
		total := 0
		for {
			n, err := w.Write(make([]byte, 10_000))
			total += n
			if err != nil {
				written <- total
				return
			}
		}
	}), "")
	c, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if err := c.(*net.TCPConn).SetReadBuffer(10_000); err != nil {
		t.Fatal(err)
	}
	_, _ = io.WriteString(c, "GET / HTTP/1.1\r\nHost: x\r\n\r\n")
	if n := <-written; n > 1_000_000 {
		t.Errorf("the kernel holds %d bytes", n)
	}
	if err := stop(); err != nil {
		t.Error(err)
	}
}

package agent

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-kit/log"

	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
	"github.com/grapevine-mesh/grapevine/mesh"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// running is an agent that runs on loopback.
type running struct {
	*Agent
	t    *testing.T
	logs *logBuffer
	stop func() error // stops the agent, and returns what Run returned; may be called again
}

type logBuffer struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (b *logBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.Write(p)
}

func (b *logBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.String()
}

// testConfig returns the configuration of an agent that checks the disk of a temporary directory. The
// agent writes its log to the buffer.
func testConfig(t *testing.T, name string) (Config, *logBuffer) {
	t.Helper()
	logs := &logBuffer{}
	cfg := Config{
		Node:           name,
		Version:        "1.2.3",
		Paths:          nodefiles.Default(),
		StoragePath:    t.TempDir(),
		ConfigFile:     writeConfig(t, diskConfig(t.TempDir())),
		WebListen:      "127.0.0.1:0",
		EchoListen:     "127.0.0.1:0",
		HistoryMaxSize: 1e6,
		Mesh: mesh.Config{
			Cluster:     "test",
			Bind:        "127.0.0.1:0",
			Transport:   "127.0.0.1:0",
			StaleAfter:  time.Minute, // also ends the metrics of a node whose last message was lost
			ForgetAfter: time.Hour,
		},
		Collectors: map[string]bool{"apiserver": false, "dns": false, "etcd": false},
		Logger:     log.NewLogfmtLogger(log.NewSyncWriter(logs)),
	}
	return cfg, logs
}

func init() { stopTimeout = time.Minute } // the machine may be busy

// diskConfig returns a configuration file that checks the disk of dir, without thresholds.
func diskConfig(dir string) string {
	return `checks:
  disk:
    interval: 2s
    timeout: 1s
    paths: [` + dir + `]
    thresholds:
      fsync: {warning: 0s, critical: 0s}
      usage: {warning: 0, critical: 0}
      inodes: {warning: 0, critical: 0}
`
}

func writeConfig(t *testing.T, text string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "grapevine.yml")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

func start(t *testing.T, cfg Config, logs *logBuffer) *running {
	t.Helper()
	a, err := New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	if err := a.Listen(); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- a.Run(ctx) }()
	r := &running{Agent: a, t: t, logs: logs}
	r.stop = sync.OnceValue(func() error {
		cancel()
		return <-ended
	})
	t.Cleanup(func() {
		if err := r.stop(); err != nil {
			t.Errorf("%s ended with %v", cfg.Node, err)
		}
		http.DefaultClient.CloseIdleConnections()
		if t.Failed() {
			t.Logf("log of %s:\n%s", cfg.Node, logs)
		}
	})
	return r
}

func (r *running) get(path string) (int, string) {
	r.t.Helper()
	response, err := http.Get("http://" + r.listener.Addr().String() + path)
	if err != nil {
		r.t.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		r.t.Fatal(err)
	}
	return response.StatusCode, string(body)
}

// await returns when the response contains each of the lines.
func (r *running) await(t *testing.T, path string, lines ...string) {
	t.Helper()
	try.Until(t, path+" of "+r.cfg.Node, func(context.Context) error { return r.shows(path, lines...) })
}

// shows returns an error if the response does not contain each of the lines.
func (r *running) shows(path string, lines ...string) error {
	code, body := r.get(path)
	if code != http.StatusOK {
		return fmt.Errorf("%s of %s answers %d: %s", path, r.cfg.Node, code, body)
	}
	for _, line := range lines {
		if !strings.Contains(body, line) {
			return fmt.Errorf("%s of %s does not show %s", path, r.cfg.Node, line)
		}
	}
	return nil
}

package e2e

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/grapevine-mesh/grapevine/test/real"
	"github.com/grapevine-mesh/grapevine/test/samples"
)

// TestReleasedQueues starts an agent on the storage directory of a released version. It sends what waits there for
// long-term storage, unchanged and in the same order.
func TestReleasedQueues(t *testing.T) {
	t.Parallel()
	samples.Each(t, "remote", func(t *testing.T, v samples.Version) {
		t.Parallel()
		stored := v.Path(t, "remote")
		dir := t.TempDir()
		if err := os.CopyFS(filepath.Join(dir, "n2", "storage", "remote"), os.DirFS(stored)); err != nil {
			t.Fatal(err)
		}
		prometheus := newReceiver(t)
		influxDB := newReceiver(t)
		real.NeedAgent(t, real.AgentOptions{
			Dir:       dir,
			Name:      "n2",
			Checks:    []string{"mesh"},
			ExtraArgs: []string{"--remote-write.url=" + prometheus.URL, "--influxdb.url=" + influxDB.URL},
		})
		for queue, receiver := range map[string]*receiver{"prometheus-1": prometheus, "influxdb-1": influxDB} {
			files, err := filepath.Glob(filepath.Join(stored, queue, "*.batch"))
			if err != nil || len(files) == 0 {
				t.Fatalf("no batches in %s: %v", queue, err)
			}
			poll.Until(t, queue+" is sent", func(context.Context) error { return receiver.expectFiles(files) })
		}
	})
}

// receiver accepts everything, and keeps it.
type receiver struct {
	*httptest.Server
	mu     sync.Mutex
	bodies [][]byte
}

func newReceiver(t *testing.T) *receiver {
	r := &receiver{}
	r.Server = httptest.NewServer(r)
	t.Cleanup(r.Close)
	return r
}

// ServeHTTP implements http.Handler.
func (r *receiver) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	body, err := io.ReadAll(request.Body)
	if err != nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.bodies = append(r.bodies, body)
	w.Header().Set("X-Prometheus-Remote-Write-Samples-Written", "1") // it knows version 2.0 of remote write
	w.WriteHeader(http.StatusNoContent)
}

// expectFiles returns an error unless the first requests had the contents of these files.
func (r *receiver) expectFiles(files []string) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.bodies) < len(files) {
		return fmt.Errorf("%d of %d batches have arrived", len(r.bodies), len(files))
	}
	var errs []error
	for i, file := range files {
		content, err := os.ReadFile(file)
		if err == nil && !bytes.Equal(content, r.bodies[i]) {
			err = fmt.Errorf("%s was sent as %x", file, r.bodies[i])
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

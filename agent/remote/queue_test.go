package remote

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/go-kit/log"
	"github.com/klauspost/compress/gzip"
	"golang.org/x/sys/unix"

	"github.com/grapevine-mesh/grapevine/internal/base/blocking"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// What version 0.1.0 has stored is sent.
func TestQueueOfVersion010(t *testing.T) {
	s := newStorage(t)
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("../../testdata/v0.1.0/remote")); err != nil {
		t.Fatal(err)
	}
	w := newWriter(t, Config{PrometheusURLs: parseURL(t, s.URL), Dir: dir})
	w.deliver(t.Context(), nil, time.Now())
	requests := s.received(t)
	if _, series := countSeries(requests); len(requests) != 2 || series < 100 {
		t.Errorf("%d requests with %d series, want 2 with more than 100", len(requests), series)
	}
	s.respond(0, "", nil)

	w = newWriter(t, Config{InfluxDBURLs: parseURL(t, s.URL), Dir: dir})
	w.deliver(t.Context(), nil, time.Now())
	if len(s.bodies) != 2 {
		t.Fatalf("%d requests of line protocol, want 2", len(s.bodies))
	}
	for _, body := range s.bodies {
		if lines := unzip(t, body); !strings.HasPrefix(lines, "grapevine_") {
			t.Errorf("sent %.100q", lines)
		}
	}
}

func unzip(t *testing.T, content []byte) string {
	t.Helper()
	r, err := gzip.NewReader(bytes.NewReader(content))
	if err != nil {
		t.Fatal(err)
	}
	text, err := io.ReadAll(r)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// Files that a loss of power has damaged do not hold up the others.
func TestDamagedFiles(t *testing.T) {
	s := newStorage(t)
	dir := t.TempDir()
	queue := filepath.Join(dir, "prometheus-1")
	valid, err := os.ReadFile("../../testdata/v0.1.0/remote/prometheus-1/01797965963715580291.batch")
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Mkdir(queue, 0o700); err != nil {
		t.Fatal(err)
	}
	for name, content := range map[string][]byte{
		"1.batch":    nil,
		"2.batch":    make([]byte, 4096),
		"3.batch":    valid[:1000],
		"4.batch":    valid,
		"unfinished": valid,
		"notes.txt":  valid,
	} {
		if err := os.WriteFile(filepath.Join(queue, name), content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	c := newClock(t, Config{PrometheusURLs: parseURL(t, s.URL), Dir: dir})
	c.run(t, 1)
	if requests := s.respond(0, "", nil); requests != 2 || c.lost() != 3 {
		t.Errorf("%d requests, want the valid batch and the new one; %v batches were lost, want 3", requests, c.lost())
	}
}

// While the disk hangs, new series are sent. What waits on it is too old afterwards. Reading a named pipe
// hangs until somebody writes to it.
func TestHangingDisk(t *testing.T) {
	s := newStorage(t)
	dir := t.TempDir()
	pipe := filepath.Join(dir, "prometheus-1", "1.batch")
	if err := errors.Join(os.Mkdir(filepath.Dir(pipe), 0o700), unix.Mkfifo(pipe, 0o600)); err != nil {
		t.Fatal(err)
	}
	c := newClock(t, Config{PrometheusURLs: parseURL(t, s.URL), Dir: dir})
	c.run(t, 2)
	if got := s.values(t); got != "1 2" || c.lost() != 0 {
		t.Errorf("while the disk hangs, the storage got %q, and %v batches were lost", got, c.lost())
	}
	if err := os.WriteFile(pipe, []byte("x"), 0o600); err != nil {
		t.Fatal(err)
	}
	try.Until(t, "the disk responds", func(context.Context) error {
		_, err := blocking.TryOn(&c.target().queue.disk, func() (struct{}, error) { return struct{}{}, nil }, nil)
		return err
	})
	if err := errors.Join(os.Remove(pipe), os.WriteFile(pipe, c.encodeOne(t), 0o600)); err != nil {
		t.Fatal(err)
	}
	c.run(t, 1)
	if got := s.values(t); got != "1 2 3" || c.lost() != 1 {
		t.Errorf("afterwards the storage got %q, and %v batches were lost", got, c.lost())
	}
}

func (c *clock) encodeOne(t *testing.T) []byte {
	t.Helper()
	content, _ := c.target().protocol.encode(c.writer.reader.read(), c.now)
	return content
}

// What cannot be stored is lost, and the log says so.
func TestUnusableDirectory(t *testing.T) {
	s := newStorage(t)
	dir := filepath.Join(t.TempDir(), "remote")
	if err := os.WriteFile(dir, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	var logged bytes.Buffer
	c := newClock(t, Config{PrometheusURLs: parseURL(t, s.URL), Dir: dir, Logger: log.NewLogfmtLogger(&logged)})
	s.respond(http.StatusServiceUnavailable, "", nil)
	c.run(t, 1)
	if text := logged.String(); c.lost() != 1 || !strings.Contains(text, `err="storing what waits: mkdir `) {
		t.Errorf("%v batches were lost; logged: %s", c.lost(), text)
	}
	s.respond(0, "", nil)
	c.run(t, 1)
	if got := s.values(t); got != "2" {
		t.Errorf("when the storage works again, it got %q", got)
	}
}

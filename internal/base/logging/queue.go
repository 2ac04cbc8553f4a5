package logging

import (
	"bytes"
	"io"
	"sync/atomic"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"
)

const (
	maxLines     = 1000 // that wait for the writer
	flushTimeout = time.Second
)

// Queue passes log lines to a writer without waiting for it. If the disk with the logs fails, the
// program that reads standard error may hang, and the agent must continue. When the queue is full,
// lines are dropped, and the log reports how many.
type Queue struct {
	lines   chan []byte // nil: Close was called
	dropped atomic.Int64
	done    chan struct{} // closed when all lines are written
}

// NewQueue starts a goroutine that writes to w until Close is called. format is that of the log.
func NewQueue(w io.Writer, format string) *Queue {
	q := &Queue{lines: make(chan []byte, maxLines), done: make(chan struct{})}
	go q.writeTo(w, newLogger(w, "warn", format))
	return q
}

func (q *Queue) writeTo(w io.Writer, logger log.Logger) {
	defer close(q.done)
	for {
		line := <-q.lines
		if line == nil {
			return
		}
		_, _ = w.Write(line) // an error of the log cannot be reported anywhere
		if n := q.dropped.Swap(0); n > 0 {
			level.Warn(logger).Log("msg", "log lines were dropped, because standard error was not read", "lines", n)
		}
	}
}

// Write implements io.Writer. It never blocks.
func (q *Queue) Write(line []byte) (int, error) {
	select {
	case q.lines <- bytes.Clone(line):
	default:
		q.dropped.Add(1)
	}
	return len(line), nil
}

// Close waits until all lines are written, for one second at most. Lines that are written after
// Close are lost.
func (q *Queue) Close() {
	timeout := time.After(flushTimeout)
	select {
	case q.lines <- nil:
	case <-timeout:
		return
	}
	select {
	case <-q.done:
	case <-timeout:
	}
}

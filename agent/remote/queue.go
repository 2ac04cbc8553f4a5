package remote

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/grapevine-mesh/grapevine/internal/base/blocking"
)

// maxWaiting is how many bytes may wait for one receiver. For most nodes that is half a day.
const maxWaiting = 64 << 20

// batch is what one request carries.
type batch struct {
	time    time.Time // no two batches have the same
	content []byte
}

// queue has the batches that wait for one receiver, each in a file whose name is its time. If the disk
// hangs, methods return after three seconds, and then at once until it responds again.
type queue struct {
	dir     string
	maxSize int
	files   []file // the oldest first
	size    int    // of all files, in bytes
	waiting prometheus.Gauge
	disk    blocking.Disk
}

type file struct {
	path string
	time time.Time
	size int
}

// open finds the batches that an earlier process has left.
func (q *queue) open() error {
	files, err := blocking.TryOn(&q.disk, func() ([]file, error) { return listFiles(q.dir) }, nil)
	if err != nil {
		return fmt.Errorf("reading %s: %w", q.dir, err)
	}
	q.files = files
	for _, f := range q.files {
		q.size += f.size
	}
	q.waiting.Add(float64(len(q.files)))
	return nil
}

func listFiles(dir string) (files []file, err error) {
	entries, err := os.ReadDir(dir) // sorted, and so the oldest first
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	for _, entry := range entries {
		name, isBatch := strings.CutSuffix(entry.Name(), ".batch")
		nanoseconds, parseErr := strconv.ParseInt(name, 10, 64)
		info, infoErr := entry.Info()
		if isBatch && parseErr == nil && infoErr == nil {
			files = append(files, file{path: filepath.Join(dir, entry.Name()), time: time.Unix(0, nanoseconds), size: int(info.Size())})
		}
	}
	return files, err
}

// readOldest returns blocking.ErrNoResponse if the batch cannot be read now, and other errors if it is lost.
func (q *queue) readOldest() (batch, error) {
	oldest := q.files[0]
	content, err := blocking.TryOn(&q.disk, func() ([]byte, error) { return os.ReadFile(oldest.path) }, nil)
	return batch{time: oldest.time, content: content}, err
}

// add writes a batch to the disk. Before, it removes the oldest ones if too many wait, and returns how many.
func (q *queue) add(b batch) (removed int, err error) {
	for len(q.files) > 0 && q.size+len(b.content) > q.maxSize {
		q.removeOldest()
		removed++
	}
	added := file{path: filepath.Join(q.dir, fmt.Sprintf("%020d.batch", b.time.UnixNano())), time: b.time, size: len(b.content)}
	write := func() (string, error) { return added.path, writeFile(added.path, b.content) }
	_, err = blocking.TryOn(&q.disk, write, func(path string) { _ = os.Remove(path) })
	if err != nil {
		return removed, err
	}
	q.files = append(q.files, added)
	q.size += added.size
	q.waiting.Inc()
	return removed, nil
}

// writeFile does not call fsync: if etcd is on the same disk, it would have to wait.
func writeFile(path string, content []byte) error {
	dir := filepath.Dir(path)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	unfinished := filepath.Join(dir, "unfinished")
	if err := os.WriteFile(unfinished, content, 0o600); err != nil {
		return err
	}
	return os.Rename(unfinished, path)
}

func (q *queue) removeOldest() {
	oldest := q.files[0]
	remove := func() (struct{}, error) { return struct{}{}, os.Remove(oldest.path) }
	_, _ = blocking.TryOn(&q.disk, remove, nil) // if that fails, it is sent again after a restart
	q.files = q.files[1:]
	q.size -= oldest.size
	q.waiting.Dec()
}

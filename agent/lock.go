package agent

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"
	"golang.org/x/sys/unix"

	"github.com/grapevine-mesh/grapevine/internal/base/blocking"
)

// lockStorage creates the storage path and locks it, so that no second agent reports under the same name.
// The lock ends when the file is closed. If the disk is broken, the agent runs without it, and the file
// is nil.
func lockStorage(dir string, logger log.Logger) (*os.File, error) {
	file, err := blocking.Try(func() (*os.File, error) { return openLocked(dir) }, func(late *os.File) { _ = late.Close() })
	if errors.Is(err, unix.EWOULDBLOCK) {
		return nil, fmt.Errorf("--storage.path: %s: in use by another agent", dir)
	}
	if err != nil {
		level.Warn(logger).Log("msg", "the storage path cannot be used, so nothing will outlive a restart", "path", dir, "err", err)
	}
	return file, nil
}

// openLocked opens the lock file in dir and locks it, or fails with EWOULDBLOCK if it is locked.
func openLocked(dir string) (*os.File, error) {
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return nil, err
	}
	file, err := os.OpenFile(filepath.Join(dir, "lock"), os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	if err := unix.Flock(int(file.Fd()), unix.LOCK_EX|unix.LOCK_NB); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return file, nil
}

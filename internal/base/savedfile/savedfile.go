// Package savedfile reads and writes files in which a program keeps what its next run needs.
package savedfile

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/grapevine-mesh/grapevine/internal/base/blocking"
	"github.com/grapevine-mesh/grapevine/internal/base/limited"
)

// Load returns the JSON in a file, or the zero value if there is no such file. It does not wait for a disk that hangs.
func Load[T any](file string) (none T, _ error) {
	content, err := blocking.Try(func() ([]byte, error) { return limited.ReadFile(file, limited.StateFile) }, nil)
	if errors.Is(err, fs.ErrNotExist) {
		return none, nil
	}
	if err != nil {
		return none, err
	}
	var saved T
	if err := json.Unmarshal(content, &saved); err != nil {
		return none, fmt.Errorf("%s: %w", file, err)
	}
	return saved, nil
}

// Save replaces a file by the JSON of a value.
func Save[T any](file string, value T) error {
	content, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return Replace(file, content)
}

// Replace replaces a file as a whole, so that after a crash it is the old or the new one. It creates
// directories that are missing, because the disk may have been replaced.
func Replace(file string, content []byte) error {
	directory := filepath.Dir(file)
	if err := os.MkdirAll(directory, 0o750); err != nil {
		return err
	}
	f, err := os.CreateTemp(directory, "."+filepath.Base(file)+"-*")
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	_, err = f.Write(content)
	if err := errors.Join(err, f.Sync(), f.Close()); err != nil {
		return err
	}
	return os.Rename(f.Name(), file)
}

// Package limited reads input up to a size limit. Its errors name the limit.
package limited

import (
	"io"
	"io/fs"
	"os"

	"github.com/grapevine-mesh/grapevine/internal/base/text"
)

// Limits that several packages share, in bytes.
const (
	// SettingsFile is for configuration, arguments, keys and certificates.
	SettingsFile = 1 << 20
	// StateFile is for the JSON that an earlier run of the agent has stored.
	StateFile = 16 << 20
)

// SizeError means that the input has more than Limit bytes.
type SizeError struct{ Limit int64 }

// Error implements error.
func (e SizeError) Error() string {
	return "too large: the limit is " + text.Size(float64(e.Limit))
}

// NewReader returns a reader that fails with a SizeError if r has more than limit bytes.
func NewReader(r io.ReadCloser, limit int64) io.ReadCloser {
	return &reader{ReadCloser: r, limit: limit, left: limit}
}

type reader struct {
	io.ReadCloser
	limit int64
	left  int64 // -1 when the limit is exceeded
}

func (r *reader) Read(p []byte) (int, error) {
	if r.left < 0 {
		return 0, SizeError{r.limit}
	}
	n, err := r.ReadCloser.Read(p[:min(int64(len(p)), r.left+1)])
	r.left -= int64(n)
	if r.left < 0 {
		return n - 1, SizeError{r.limit}
	}
	return n, err
}

// ReadFile is like os.ReadFile, for a file or a pipe with at most limit bytes. Its errors are of type *fs.PathError.
func ReadFile(name string, limit int64) ([]byte, error) {
	if info, err := os.Stat(name); err == nil && info.Size() > limit {
		return nil, fileTooLarge(name, limit)
	}
	file, err := os.Open(name)
	switch {
	case err == nil:
		defer file.Close()
	case name == os.Stdin.Name(): // Windows has no /dev/stdin
		file = os.Stdin
	default:
		return nil, err
	}
	content, err := io.ReadAll(io.LimitReader(file, limit+1))
	if int64(len(content)) > limit {
		return nil, fileTooLarge(name, limit)
	}
	return content, err
}

func fileTooLarge(name string, limit int64) error {
	return &fs.PathError{Op: "read", Path: name, Err: SizeError{limit}}
}

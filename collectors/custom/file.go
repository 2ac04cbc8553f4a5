package custom

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/network/probe"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
)

// file checks the newest file of the node that matches a pattern.
type file struct {
	Path       check.Path     `yaml:"path"`     // may have shell patterns
	Absent     bool           `yaml:"absent"`   // there must be no such file
	MinSize    size           `yaml:"min_size"` // bytes, or with a unit
	Thresholds fileThresholds `yaml:"thresholds"`
}

type fileThresholds struct {
	Age check.Latency `yaml:"age"` // since it was last written
}

func (f *file) Validate() error {
	if _, err := filepath.Match(string(f.Path), ""); err != nil || f.Path == "" {
		return check.Invalid("path", "%q is not a path or a pattern", f.Path)
	}
	return nil
}

func (f *file) run(ctx context.Context, r *result) {
	newest, err := f.findNewest(ctx, r.env.Files)
	switch {
	case err != nil && ctx.Err() != nil:
		r.Unknown("could not look at all files in time")
	case err != nil:
		r.Unknown("cannot be looked at: %s", probe.Cause(err, 0))
	case newest == nil && !f.Absent:
		r.fail("does not exist: %s", f.Path)
	case newest != nil && f.Absent:
		r.fail("exists and must not: %s", newest.Name())
	case newest != nil:
		f.judge(r, newest)
	}
}

// findNewest returns nil if there is no such file.
func (f *file) findNewest(ctx context.Context, files nodefiles.Files) (fs.FileInfo, error) {
	if deadline, hasDeadline := ctx.Deadline(); hasDeadline {
		files.Patience = time.Until(deadline) * 3 / 4 // the path may well be on a network file system
	}
	return nodefiles.UseLocal(files, files.ResolvedPath(string(f.Path)), func(path string) (fs.FileInfo, error) { return f.search(ctx, path) })
}

func (f *file) search(ctx context.Context, path string) (fs.FileInfo, error) {
	paths := []string{path}
	if strings.ContainsAny(string(f.Path), `*?[\`) {
		paths, _ = filepath.Glob(path) // Validate has checked the pattern
	}
	var newest fs.FileInfo
	for _, path := range paths {
		info, err := os.Stat(path)
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, err
		}
		if newest == nil || info.ModTime().After(newest.ModTime()) {
			newest = info
		}
	}
	return newest, nil
}

func (f *file) judge(r *result, info fs.FileInfo) {
	if info.Size() < int64(f.MinSize) {
		r.fail("is too small: %s has %s, at least %s are expected", info.Name(), text.Size(float64(info.Size())), text.Size(float64(f.MinSize)))
	}
	r.Took(r.report.Now().Sub(info.ModTime()), f.Thresholds.Age, "is old: %[2]s was last written %[1]s ago", info.Name())
}

package disk

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/node/mounts"
)

// fileSystem is a mounted file system with the directories to check on it.
type fileSystem struct {
	mounts.Mount
	directories []*directory  // at least one
	writeTook   time.Duration // 0 if no write was measured
	writeErr    error         // or the error of inspecting the first directory
	devices     []string      // names of the devices below it
}

// findFileSystems inspects all directories and groups them by file system. It uses a third of the
// time, so that one that hangs leaves the rest to the others. It also returns the mounts of network
// file systems.
func (c *checker) findFileSystems(ctx context.Context) ([]*fileSystem, networkMounts) {
	ctx, cancel := check.Part(ctx, 1./3)
	defer cancel()
	check.ForEach(c.directories, func(d *directory) {
		result, err := d.inspecting.Do(ctx, d.inspect)
		d.err = err
		if err == nil {
			d.inspection = result
		}
	})

	var paths []string
	for _, d := range c.directories {
		paths = append(paths, cmp.Or(d.resolved, d.path))
	}
	mounted, network := findMounts(c.env.Files, paths)

	var systems []*fileSystem
	for i, d := range c.directories {
		isAbsent := d.optional && errors.Is(d.err, fs.ErrNotExist)
		if isAbsent || c.isUnusedEtcd(d) {
			continue
		}
		m := mounted[i]
		known := slices.IndexFunc(systems, func(s *fileSystem) bool { return s.contains(d, m) })
		if known < 0 {
			systems = append(systems, &fileSystem{Mount: m, directories: []*directory{d}})
		} else {
			systems[known].directories = append(systems[known].directories, d)
		}
	}
	return systems, network
}

// isUnusedEtcd reports whether a directory is an empty one in that of another database. k3s creates one for etcd also if it uses SQLite.
func (c *checker) isUnusedEtcd(d *directory) bool {
	return d.err == nil && d.database == "" && slices.ContainsFunc(c.directories, func(parent *directory) bool {
		return parent.database == sqliteData && d.path == parent.path+"/etcd"
	})
}

// contains also finds a file system that is mounted at several places, by its device number.
func (s *fileSystem) contains(d *directory, m mounts.Mount) bool {
	isSameDevice := d.device != 0 && s.directories[0].device == d.device
	return s.Point == m.Point || isSameDevice
}

// measureWrite writes to the first directory. If that is mounted read-only in the container of the
// agent, another directory may be writable, such as the agent's own.
func (s *fileSystem) measureWrite(ctx context.Context) {
	s.writeErr = s.directories[0].err
	for _, d := range s.directories {
		if d.err != nil || !d.measureWrite {
			return
		}
		path := d.files.Path(d.resolved) // a write may outlast this run, and the next one changes d
		s.writeTook, s.writeErr = d.writing.Do(ctx, func(enter func(step string)) (time.Duration, error) { return writeFile(path, enter) })
		if !errors.Is(s.writeErr, syscall.EROFS) {
			return
		}
	}
}

// describe names the mount point, its device and what the file system contains.
func (s *fileSystem) describe() string {
	var contents []string
	for _, d := range s.directories {
		name := cmp.Or(d.database, d.contents)
		if name != "" && !d.missing && !slices.Contains(contents, name) {
			contents = append(contents, name)
		}
	}
	mounted := fmt.Sprintf("%s, %s", s.Device, s.Type)
	if len(contents) > 0 {
		mounted += ", holds " + strings.Join(contents, ", ")
	}
	return "disk " + s.Point + " (" + mounted + ")"
}

// database returns the database of the cluster that is on the file system, or an empty string.
func (s *fileSystem) database() string {
	for _, d := range s.directories {
		if d.database != "" {
			return d.database
		}
	}
	return ""
}

// firstError returns the first error of writing and of inspecting the directories, with the path.
func (s *fileSystem) firstError() (path string, err error) {
	if s.writeErr != nil {
		return s.directories[0].path, s.writeErr
	}
	for _, d := range s.directories {
		if d.err != nil {
			return d.path, d.err
		}
	}
	return "", nil
}

// breaks lists the faults that follow if the file system cannot be used.
func (s *fileSystem) breaks() []fault.Name {
	var faults []fault.Name
	for _, d := range s.directories {
		switch {
		case d.missing:
		case d.database == etcdData:
			faults = append(faults, fault.Etcd)
		case d.database != "":
			faults = append(faults, fault.APIServer)
		case d.breaks != "":
			faults = append(faults, d.breaks)
		}
	}
	return slices.Compact(faults)
}

// form is that of a file system which only etcd uses: there something else has to be cleaned up.
func (s *fileSystem) form() fault.Form {
	if slices.Equal(s.breaks(), []fault.Name{fault.Etcd}) {
		return fault.EtcdData
	}
	return ""
}

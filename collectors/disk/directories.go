package disk

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/base/blocking"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
)

// directory is one that has to work. Every access to it may hang in the kernel.
type directory struct {
	purpose
	path  string
	files nodefiles.Files

	inspecting blocking.Caller[inspection]
	writing    blocking.Caller[time.Duration]

	inspection       // the last one that succeeded
	err        error // of the inspection in this run
}

// purpose is what a directory is used for.
type purpose struct {
	contents     string     // "logs"; may be empty
	breaks       fault.Name // the fault that follows if the directory cannot be used; may be empty
	optional     bool       // only some nodes have it
	measureWrite bool       // whether to write a small file to it
	isEtcdLog    bool       // etcd's write-ahead log, in a directory outside of etcd's data
}

// inspection is what is known of a directory without writing to it.
type inspection struct {
	resolved string // the path without symbolic links
	missing  bool   // the directory does not exist; the rest is about its nearest parent
	database string // etcdData, another database of a cluster, or empty
	device   uint64 // the device number; 0 if it is not known yet
	space    space
}

// space is what statfs returns. Its fields are float64 because metrics are.
type space struct {
	total, available   float64 // bytes, for ordinary users
	inodes, inodesFree float64 // 0 if the file system has no fixed number of inodes
}

const (
	etcdData   = "etcd's data"
	sqliteData = "the cluster's SQLite database"
	dqliteData = "the cluster's dqlite database" // of MicroK8s
)

// datastores has the names of the databases that replace etcd.
var datastores = map[string]string{sqliteData: "SQLite", dqliteData: "dqlite"}

// directories returns the configured directories or the default ones. Those in which writes are
// measured come first, because the first directory on a file system determines what is done there.
func (s *settings) directories(env *check.Env) []*directory {
	list := directoryList{files: env.Files}
	list.files.Patience = nodefiles.Forever // how long a directory hangs is a result of this check
	for _, path := range s.Paths {
		list.add(purpose{contents: string(path), measureWrite: true}, string(path))
	}
	if len(list.directories) > 0 {
		return list.directories
	}

	data := purpose{optional: true, measureWrite: true}
	for _, etcd := range env.Files.EtcdMembers() {
		// The first directory on a file system is the one that is measured: etcd waits for its log.
		list.add(purpose{optional: true, measureWrite: true, isEtcdLog: true}, etcd.Log)
		list.add(data, etcd.Data)
	}
	layouts := env.Files.Layouts()
	for _, layout := range layouts {
		list.add(data, layout.EtcdData)
	}
	for _, layout := range layouts {
		list.add(data, layout.Database)
	}
	for _, d := range list.directories {
		d.database = etcdData // until an inspection succeeds
	}

	list.add(purpose{contents: "the agent's state", optional: true, measureWrite: true}, env.Storage)
	images := purpose{contents: "containers and images", breaks: fault.CRI, optional: true}
	list.add(images, "/var/lib/containerd", "/var/lib/docker", "/var/lib/containers")
	for _, layout := range layouts {
		list.add(images, layout.DataDir)
	}
	list.add(purpose{contents: "the kubelet's data and pod volumes", breaks: fault.Kubelet, optional: true}, "/var/lib/kubelet")
	list.add(purpose{contents: "logs", optional: true}, "/var/log")
	list.add(purpose{}, "/")
	return list.directories
}

type directoryList struct {
	files       nodefiles.Files
	directories []*directory
}

// add ignores empty paths and those that are already in the list.
func (l *directoryList) add(p purpose, paths ...string) {
	for _, path := range paths {
		if path == "" {
			continue
		}
		path = filepath.Clean(path)
		if !slices.ContainsFunc(l.directories, func(d *directory) bool { return d.path == path }) {
			l.directories = append(l.directories, &directory{purpose: p, path: path, files: l.files})
		}
	}
}

// inspect calls enter before each step that may hang.
func (d *directory) inspect(enter func(step string)) (inspection, error) {
	enter("stat")
	path := d.path
	resolved, device, err := d.statDirectory(path)
	for isMissing(err) && !d.optional && path != "/" {
		path = filepath.Dir(path)
		resolved, device, err = d.statDirectory(path)
	}
	if err != nil {
		return inspection{}, err
	}
	result := inspection{resolved: resolved, missing: path != d.path, device: device}
	switch {
	case result.missing:
	case d.isEtcdLog:
		result.database = etcdData
	default:
		result.database = databaseIn(d.files.Path(resolved))
	}
	enter("statfs")
	result.space, err = readSpace(d.files.Path(resolved))
	if err != nil {
		return inspection{}, err
	}
	return result, nil
}

// statDirectory returns the path without symbolic links, and the number of its device.
func (d *directory) statDirectory(path string) (resolved string, device uint64, err error) {
	resolved, err = d.files.Follow(path)
	if err != nil {
		return "", 0, err
	}
	var stat unix.Stat_t
	if err := unix.Stat(d.files.Path(resolved), &stat); err != nil {
		return "", 0, err
	}
	if stat.Mode&unix.S_IFMT != unix.S_IFDIR {
		return "", 0, syscall.ENOTDIR
	}
	return resolved, stat.Dev, nil
}

func isMissing(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR)
}

// databaseIn returns which database of a cluster a directory contains, or an empty string.
func databaseIn(dir string) string {
	for _, database := range []struct{ file, name string }{
		{"member", etcdData},
		{"state.db", sqliteData},
		{"metadata1", dqliteData},
	} {
		if _, err := os.Lstat(filepath.Join(dir, database.file)); err == nil {
			return database.name
		}
	}
	return ""
}

func readSpace(path string) (space, error) {
	var stat unix.Statfs_t
	if err := unix.Statfs(path, &stat); err != nil {
		return space{}, err
	}
	blockSize := float64(max(stat.Frsize, 1))
	return space{
		total:      float64(stat.Blocks) * blockSize,
		available:  float64(stat.Bavail) * blockSize,
		inodes:     float64(stat.Files),
		inodesFree: float64(stat.Ffree),
	}, nil
}

// writeFile returns how long it takes to write and fsync a small file. It calls enter before each
// step that may hang.
func writeFile(dir string, enter func(step string)) (time.Duration, error) {
	name := filepath.Join(dir, ".grapevine-fsync")
	enter("create")
	// An agent that was killed may have left the file. It is not reused, because it may be a link.
	_ = os.Remove(name)
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return 0, err
	}
	defer func() {
		_ = file.Close()
		_ = os.Remove(name)
	}()
	enter("write")
	start := time.Now()
	if _, err := file.Write(make([]byte, 4<<10)); err != nil { // about as much as etcd appends to its WAL
		return 0, err
	}
	enter("fsync")
	err = file.Sync()
	return time.Since(start), err
}

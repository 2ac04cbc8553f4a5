// Package mounts reads the mount table of the node, and finds the devices and the volumes of pods in it.
// It never accesses a mount, because that could hang.
package mounts

import (
	"cmp"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/base/mountinfo"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
)

// Mount is one line of mountinfo.
type Mount struct {
	Point    string // "/var/lib/etcd"
	Device   string // "/dev/sdb1"; a name such as "tmpfs" if there is none
	Number   string // of the device, "8:1"; "0:29" if there is none
	Type     string
	ReadOnly bool // the mount, or the file system below it
	Damaged  bool // the file system turned read-only by itself, after an error
}

// Open opens the mount table that belongs to the files: the agent's own, or if the
// node's root is mounted elsewhere, that of the node's first process.
func Open(files nodefiles.Files) (io.ReadCloser, error) {
	process := "1"
	if filepath.Clean(files.Root) == "/" {
		process = "self"
	}
	return os.Open(filepath.Join(files.Proc, process, "mountinfo"))
}

// turnReadOnlyOnError are the types of file systems that turn read-only after an error, while the
// options of their mounts do not change.
var turnReadOnlyOnError = map[string]bool{"ext2": true, "ext3": true, "ext4": true, "btrfs": true, "f2fs": true, "vfat": true}

// Decode returns the mount of a line.
func Decode(l mountinfo.Line) Mount {
	options := strings.Split(l.SystemOptions, ",")
	mountReadOnly := slices.Contains(strings.Split(l.Options, ","), "ro")
	systemReadOnly := slices.Contains(options, "ro")
	emergency := slices.Contains(options, "emergency_ro") // ext4 since Linux 6.15, which stays "rw"
	shutdown := slices.Contains(options, "shutdown")
	turnedReadOnly := systemReadOnly && !mountReadOnly && turnReadOnlyOnError[l.Type]
	return Mount{
		Point:    text.Clip(l.Point, 200),
		Device:   text.Clip(cmp.Or(l.Source, "none"), 200),
		Number:   l.Number,
		Type:     text.Clip(l.Type, 40),
		ReadOnly: mountReadOnly || systemReadOnly || emergency || shutdown,
		Damaged:  emergency || shutdown || turnedReadOnly,
	}
}

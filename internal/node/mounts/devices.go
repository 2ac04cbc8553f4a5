package mounts

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
)

// maxDevices is the number of devices to check below one file system, such as the disks of an array.
const maxDevices = 16

// DeviceName returns the kernel's name for the device of a mount, such as sda1 or dm-0. It is empty for a file system without one.
func (m Mount) DeviceName(files nodefiles.Files) string {
	if dir, err := filepath.EvalSymlinks(m.numberLink(files)); err == nil {
		return filepath.Base(dir)
	}
	if !strings.HasPrefix(m.Device, "/dev/") {
		return ""
	}
	// btrfs has a device number of its own, so the name has to do. /dev/mapper/data is a link to ../dm-0.
	device, _ := files.Follow(m.Device)
	return filepath.Base(cmp.Or(device, m.Device))
}

func (m Mount) numberLink(files nodefiles.Files) string {
	return filepath.Join(files.Sys, "dev/block", m.Number)
}

// Disks returns the names of the devices below a mount, first the one that is mounted. It
// returns none for a file system without a device.
func (m Mount) Disks(files nodefiles.Files) []string {
	names := appendDevices(files, nil, m.numberLink(files))
	if len(names) > 0 || !strings.HasPrefix(m.Device, "/dev/") {
		return names
	}
	return appendDevices(files, nil, filepath.Join(files.Sys, "class/block", m.DeviceName(files)))
}

// appendDevices appends the device to which a link in /sys leads, and those below it. Of a partition
// it appends the whole disk.
func appendDevices(files nodefiles.Files, names []string, link string) []string {
	dir, err := filepath.EvalSymlinks(link)
	if err != nil {
		return names
	}
	if _, err := os.Stat(filepath.Join(dir, "partition")); err == nil {
		dir = filepath.Dir(dir)
	}
	name := filepath.Base(dir)
	if len(names) >= maxDevices || slices.Contains(names, name) {
		return names
	}
	names = append(names, name)
	below, _ := filepath.Glob(filepath.Join(files.Sys, "block", name, "slaves/*"))
	for _, link := range below {
		names = appendDevices(files, names, link)
	}
	return names
}

package kernel

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"strings"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
	"github.com/grapevine-mesh/grapevine/internal/base/mountinfo"
	"github.com/grapevine-mesh/grapevine/internal/node/mounts"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
	"github.com/grapevine-mesh/grapevine/internal/node/nodepods"
)

const (
	// refreshEvery is how often the mount table is read while no device has a problem.
	refreshEvery = time.Minute
	// rememberFor is how long messages are still about a volume that has left, as after a forced detach.
	rememberFor = 5 * time.Minute
	// maxMountedDevices is far more than a node can attach.
	maxMountedDevices = 1024
)

// storage knows what the devices in the kernel's messages are used for.
type storage struct {
	files   nodefiles.Files
	read    time.Time               // when the mount table was last read
	mounted map[string]mounts.Mount // by the name of the device
	volumes map[string]*volume      // by each name that only pods use
}

type volume struct {
	mounts.Volume
	driver string // of CSI, if it is known
	seen   time.Time
}

// details begins the details of a finding. It is empty for a nil volume.
func (v *volume) details(pods *nodepods.Index) string {
	if v == nil {
		return ""
	}
	return fmt.Sprintf("pod %s, storage %s, ", cmp.Or(pods.Name(v.PodUID), "unknown"), cmp.Or(v.driver, v.Plugin, "unknown"))
}

// isMounted reports whether a device still belongs to a volume.
func (s *storage) isMounted(v *volume, device string) bool {
	now := s.volumes[device]
	return now != nil && now.Name == v.Name && now.seen.Equal(s.read)
}

// deviceUse is what all mounts of one device say.
type deviceUse struct {
	mount  mounts.Mount
	volume volume
	byNode bool
}

// refresh reads the mount table if it is needed now, or has not been read for a while.
func (s *storage) refresh(now time.Time, isNeeded bool) {
	if !isNeeded && now.Sub(s.read) < refreshEvery {
		return
	}
	uses, err := readDeviceUses(s.files)
	if err != nil {
		return // what was known stays
	}
	s.read = now
	s.mounted = map[string]mounts.Mount{}
	if s.volumes == nil {
		s.volumes = map[string]*volume{}
	}
	ofNode := map[string]bool{}
	for _, use := range uses {
		device := use.mount.DeviceName(s.files)
		s.mounted[device] = use.mount
		use.volume.Name = cmp.Or(use.volume.Name, device) // it is staged, and no pod has it yet
		use.volume.seen = now
		for _, name := range append(s.namesBelow(use.mount), device) {
			ofNode[name] = ofNode[name] || use.byNode
			s.volumes[name] = &use.volume
		}
	}
	maps.DeleteFunc(s.volumes, func(name string, v *volume) bool { return ofNode[name] || now.Sub(v.seen) > rememberFor })
}

// readDeviceUses returns the mounted devices in the order of the table.
func readDeviceUses(files nodefiles.Files) (uses []*deviceUse, err error) {
	table, err := mounts.Open(files)
	if err != nil {
		return nil, err
	}
	defer table.Close()
	byDevice := map[string]*deviceUse{}
	for line := range mountinfo.Lines(table) {
		mount, hasDevice := deviceMount(line)
		if !hasDevice || len(uses) == maxMountedDevices {
			continue
		}
		use := byDevice[mount.Device]
		if use == nil {
			use = &deviceUse{mount: mount}
			byDevice[mount.Device] = use
			uses = append(uses, use)
		}
		use.byNode = use.byNode || !mounts.IsForPods(line.Point)
		use.volume.driver = cmp.Or(use.volume.driver, mounts.DriverAt(line.Point))
		if v, ok := mounts.VolumeAt(line.Point); ok {
			use.volume.Volume = v
		}
	}
	return uses, nil
}

func deviceMount(line mountinfo.Line) (mounts.Mount, bool) {
	if line.Type == "overlay" || line.Type == "tmpfs" || line.Type == "nsfs" {
		return mounts.Mount{}, false // most lines are of these types, and not worth decoding
	}
	mount := mounts.Decode(line)
	if line.Type == "devtmpfs" && line.Root != "/" { // the file of a device, as for a volume without a file system
		mount.Device = "/dev" + line.Root
	}
	return mount, strings.HasPrefix(mount.Device, "/dev/")
}

var (
	nvmeController = lazy.MustCompile(`^nvme\d+`)
	iscsiSession   = lazy.MustCompile(`\bsession\d+\b`)
)

// namesBelow returns the subjects that messages about the disks below a mount may have.
func (s *storage) namesBelow(mount mounts.Mount) (names []string) {
	for _, disk := range mount.Disks(s.files) {
		names = append(names, disk)
		if controller := nvmeController.FindString(disk); controller != "" {
			names = append(names, controller)
		}
		path, _ := filepath.EvalSymlinks(filepath.Join(s.files.Sys, "block", disk))
		if session := iscsiSession.FindString(path); session != "" {
			names = append(names, "iSCSI "+session)
		}
	}
	return names
}

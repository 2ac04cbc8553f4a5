package disk

import (
	"cmp"
	"path/filepath"
	"strings"
	"time"

	"github.com/prometheus/procfs/blockdevice"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
)

// device is what is remembered of a block device.
type device struct {
	lastProgress time.Time // when it last completed a request or had none
	stats        blockdevice.IOStats
}

// badStates are the states of SCSI and NVMe devices and of arrays that do not work. Other drivers
// have their own words for a healthy device: that of Xen is "Connected".
var badStates = map[string]health.Status{
	// SCSI
	"blocked":           health.Warning, // it may recover
	"created-blocked":   health.Warning,
	"transport-offline": health.Warning,
	"offline":           health.Critical,
	"cancel":            health.Critical,
	"deleted":           health.Critical,
	// NVMe
	"resetting":        health.Warning,
	"connecting":       health.Warning,
	"deleting":         health.Critical,
	"deleting (no IO)": health.Critical,
	"dead":             health.Critical,
	// array
	"broken": health.Critical,
}

// readDevices finds the devices below all file systems and reads their counters.
func (c *checker) readDevices(r *check.Report, systems []*fileSystem) {
	kernel, err := blockdevice.NewFS(c.env.Files.Proc, c.env.Files.Sys)
	if err != nil {
		return
	}
	before := c.devices
	c.devices = make(map[string]*device)
	for _, s := range systems {
		s.devices = s.Disks(c.env.Files)
		for _, name := range s.devices {
			if c.devices[name] != nil {
				continue // another file system is on the same device
			}
			stats, _, err := kernel.SysBlockDeviceStat(name)
			if err != nil {
				continue
			}
			c.devices[name] = updateDevice(before[name], stats, r.Now())
			busySeconds.Set(r, float64(stats.IOsTotalTicks)/1000, name)
		}
	}
}

// updateDevice returns the new state of a device; before is nil if it is new.
func updateDevice(before *device, stats blockdevice.IOStats, now time.Time) *device {
	hasRequests := stats.IOsInProgress > 0
	if before != nil && hasRequests && completedRequests(stats) == completedRequests(before.stats) {
		return &device{lastProgress: before.lastProgress, stats: stats}
	}
	return &device{lastProgress: now, stats: stats}
}

func completedRequests(s blockdevice.IOStats) uint64 {
	return s.ReadIOs + s.WriteIOs + s.DiscardIOs + s.FlushRequestsCompleted
}

// judgeDevices judges the devices below a file system. Only the first one is mounted: if one below it
// fails, others may take over, as in an array or with multipath.
func (c *checker) judgeDevices(r *check.Report, subject *check.Subject, s *fileSystem) {
	for i, name := range s.devices {
		if d := c.devices[name]; d != nil {
			subject.Took(r.Now().Sub(d.lastProgress), c.Thresholds.Stuck, "has a device that hangs: %[2]s has completed none of its %[3]d requests for %[1]s", name, d.stats.IOsInProgress)
		}
		state := cmp.Or(c.readAttribute(name, "device/state"), c.readAttribute(name, "md/array_state"))
		status := badStates[state]
		if status != health.OK && i > 0 {
			status = health.Warning
		}
		if status != health.OK {
			subject.Find(status, "has a device that does not work: %s is in the state %q", name, state)
		}
		missing := c.readAttribute(name, "md/degraded")
		if missing != "" && missing != "0" {
			subject.Warning("is on a degraded array: %s has lost disks: %s", name, missing)
		}
	}
}

// readAttribute reads a file of a device in /sys. It returns an empty string if there is none.
func (c *checker) readAttribute(device, file string) string {
	content, _ := nodefiles.ReadKernelFile(filepath.Join(c.env.Files.Sys, "block", device, file))
	return strings.TrimSpace(string(content))
}

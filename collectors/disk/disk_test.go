package disk

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/test/real"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// lenientSettings have thresholds that a busy or full test machine does not reach.
func lenientSettings(paths ...string) *settings {
	s := Check.Settings().(*settings)
	for _, path := range paths {
		s.Paths = append(s.Paths, check.Path(path))
	}
	s.Thresholds = thresholds{Fsync: check.Latency{Critical: time.Hour}}
	return s
}

func TestSlowAndFailing(t *testing.T) {
	t.Parallel()
	disk, healthyDisk := real.NeedSlowDisk(t), real.NeedSlowDisk(t)
	s := lenientSettings(disk.Dir, healthyDisk.Dir)
	s.Thresholds.Fsync = check.Latency{Warning: 200 * time.Millisecond, Critical: 3 * time.Second}
	env, _ := envWith(t, disk.Dir, healthyDisk.Dir)
	c := checktest.Start(t, s, env)
	about := "disk " + disk.Dir + " (" + disk.Source + ", fuse, holds " + disk.Dir + ") "
	for _, test := range []struct {
		name   string
		fault  real.DiskFault
		status health.Status
		reason string
		kind   *check.Fault
	}{
		{"slow", real.DiskFault{Fsync: 300 * time.Millisecond}, health.Warning, "to write and fsync 4 KiB: etcd recommends less than 0.01 s", fault.DiskKind},
		{"very slow", real.DiskFault{Fsync: 3100 * time.Millisecond}, health.Critical, "to write and fsync 4 KiB", fault.DiskKind},
		{"failing", real.DiskFault{FsyncErr: unix.EIO}, health.Critical, "fails: " + disk.Dir + ": fsync: input/output error", fault.DiskKind},
		{"full", real.DiskFault{WriteErr: unix.ENOSPC}, health.Critical, ": create: no space left on device", fault.FullDiskKind},
		{"full for fsync alone", real.DiskFault{FsyncErr: unix.ENOSPC}, health.Critical, "has no space: " + disk.Dir + ": fsync: no space left on device", fault.FullDiskKind},
	} {
		disk.Set(test.fault)
		got := c.Until(t, test.name, func(s checktest.Seen) bool { // the disks of a busy machine are slow, too
			return s.Is(disk.Dir, test.status, about, test.reason) && s.Verdict(healthyDisk.Dir).Status != health.Critical
		})
		if v := got.Verdict(disk.Dir); len(v.Findings) != 1 || v.Findings[0].Fault != test.kind.Name {
			t.Errorf("%s: findings %+v", test.name, v.Findings)
		}
		if last, _ := got.Value("disk_fsync_last_duration_seconds", disk.Dir, disk.Source); last < test.fault.Fsync.Seconds() {
			t.Errorf("%s: the last fsync took %v s", test.name, last)
		}
	}
	disk.Heal()
	c.Healthy(t)
	try.Must(t, os.MkdirAll(filepath.Join(disk.Dir, "member/wal"), 0o700)) // etcd starts to use the disk
	disk.Set(real.DiskFault{FsyncErr: unix.EIO})
	if v := c.Run(t).Expect(disk.Dir, health.Critical, "holds etcd's data) fails"); v.Findings[0].Fault != fault.EtcdDiskKind.Name {
		t.Errorf("below etcd: %+v", v.Findings)
	}
}

// The fsync of one disk never returns. Another disk does not respond at all, like that of a dead NFS
// server. A second run waits for the calls of the first instead of adding more.
func TestHangs(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		fault real.DiskFault
		step  string
	}{
		"fsync":      {real.DiskFault{HangFsync: true}, ": fsync has not returned for "},
		"everything": {real.DiskFault{Hang: true}, ": stat has not returned for "},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			disk, healthyDisk := real.NeedSlowDisk(t), real.NeedSlowDisk(t)
			s := lenientSettings(disk.Dir, healthyDisk.Dir)
			s.Timeout = 2 * time.Second
			env, _ := envWith(t, disk.Dir, healthyDisk.Dir)
			c := checktest.Start(t, s, env)
			c.Healthy(t)
			disk.Set(test.fault)
			for range 2 {
				c.Until(t, name, func(s checktest.Seen) bool {
					return s.Is(disk.Dir, health.Critical, disk.Source, test.step) && s.Is(healthyDisk.Dir, health.OK)
				})
			}
			if n := disk.Waiting(); n != 1 {
				t.Errorf("%d calls hang, want 1", n)
			}
			disk.Heal()
			c.Healthy(t)

			// A check that starts while the disk hangs still names it, from the mount table.
			disk.Set(real.DiskFault{Hang: true})
			checktest.Start(t, s, env).Run(t).Expect(disk.Dir, health.Critical, disk.Source, "stat has not returned for ")
			disk.Heal()
		})
	}
}

func TestFullAndBroken(t *testing.T) {
	t.Parallel()
	disk := real.NeedLoopDisk(t, 64<<20)
	s := Check.Settings().(*settings)
	s.Paths = []check.Path{check.Path(disk.Dir)}
	s.Thresholds.Fsync = check.Latency{}
	env, updateMounts := envWith(t)
	c := checktest.Start(t, s, env)
	c.Healthy(t)
	_, err := disk.Fill()
	try.Must(t, err)
	got := c.Run(t)
	got.Expect(disk.Dir, health.Critical, disk.Dir+" ("+disk.Device+", ext4", "no space left on device", "100 % full: 0 bytes of ")
	got.Has(0, "disk_available_bytes", disk.Dir, disk.Device)
	try.Must(t, disk.Break())
	updateMounts()
	c.Run(t).Expect(disk.Dir, health.Critical, "was turned read-only after an error")
}

func TestRemountedReadOnly(t *testing.T) {
	t.Parallel()
	disk := real.NeedLoopDisk(t, 8<<20)
	env, updateMounts := envWith(t)
	c := checktest.Start(t, lenientSettings(disk.Dir), env)
	c.Run(t).Expect(disk.Dir, health.OK)
	try.Must(t, disk.ReadOnly())
	updateMounts()
	c.Run(t).Expect(disk.Dir, health.Critical, "has become read-only")
	// A check that starts now assumes that it is read-only by design.
	checktest.Start(t, lenientSettings(disk.Dir), env).Run(t).Expect(disk.Dir, health.OK)
}

// A link in the place of the test file is removed, and what it leads to is not changed.
func TestLinkInPlaceOfTestFile(t *testing.T) {
	dir := t.TempDir()
	precious := filepath.Join(dir, "precious")
	try.Must(t, os.WriteFile(precious, []byte("data"), 0o600))
	try.Must(t, os.Link(precious, filepath.Join(dir, ".grapevine-fsync")))
	env, _ := envWith(t)
	checktest.Start(t, lenientSettings(dir), env).Healthy(t)
	entries, err := os.ReadDir(dir)
	try.Must(t, err)
	if content, err := os.ReadFile(precious); err != nil || string(content) != "data" || len(entries) != 1 {
		t.Errorf("%q, %v; left behind: %v", content, err, entries)
	}
}

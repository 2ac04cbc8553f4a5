package disk

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/test/need"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// The agent runs in a container in which the files of the node are mounted read-only.
func TestReadOnlyForTheAgent(t *testing.T) {
	t.Parallel()
	need.Cluster(t)
	node := newFakeNode(t)
	node.setMounts("8:1 /data ext4 /dev/sda1")
	root := node.files().Root
	try.Must(t, os.Mkdir(filepath.Join(root, "data/agent"), 0o700))
	try.Must(t, unix.Mount(root, root, "", unix.MS_BIND, ""))
	defer func() { try.Must(t, unix.Unmount(root, unix.MNT_DETACH)) }()
	try.Must(t, unix.Mount("", root, "", unix.MS_REMOUNT|unix.MS_BIND|unix.MS_RDONLY, ""))
	node.start("/data")(0).Expect("/data", health.Unknown, "/dev/sda1", "cannot be written to by the agent: /data is mounted read-only")

	// The agent's own directory is on the same disk, but mounted separately.
	try.Must(t, unix.Mount(t.TempDir(), filepath.Join(root, "data/agent"), "", unix.MS_BIND, ""))
	node.start("/data", "/data/agent")(0).Expect("/data", health.OK)
}

func TestDevices(t *testing.T) {
	t.Parallel()
	node := newFakeNode(t)
	node.addDevice("8:0", "sda")
	node.addDevice("8:1", "sda/sda1")
	node.setMounts("8:1 / ext4 /dev/sda1")
	run := node.start("/")
	got := run(0)
	got.Expect("/", health.OK)
	got.Has(7, "io_busy_seconds_total", "sda")

	setState := func(state string) func() {
		return func() { node.write("sys/devices/block/sda/device/state", state+"\n") }
	}
	for _, step := range []struct {
		change func()
		after  time.Duration
		status health.Status
		reason string
	}{
		{func() { node.setStats("sda", 23, 4) }, 10 * time.Second, health.OK, ""}, // an image pull takes long on an SD card
		{func() {}, 10 * time.Second, health.Warning, "has a device that hangs: sda has completed none of its 4 requests for 10 s"},
		{func() {}, 20 * time.Second, health.Critical, "none of its 4 requests for 30 s"},
		{func() { node.setStats("sda", 24, 0) }, 10 * time.Second, health.OK, ""},
		{func() { node.setStats("sda", 1, 0) }, 10 * time.Second, health.OK, ""}, // another disk with the same name
		{setState("running"), 10 * time.Second, health.OK, ""},
		{setState("Connected"), 10 * time.Second, health.OK, ""}, // Xen
		{setState("blocked"), 10 * time.Second, health.Warning, `has a device that does not work: sda is in the state "blocked"`},
		{setState("offline"), 10 * time.Second, health.Critical, `sda is in the state "offline"`},
	} {
		step.change()
		run(step.after).Expect("/", step.status, step.reason)
	}
}

// The disks below a logical volume on an array are found, and those of a file system with a device
// number of its own.
func TestDevicesBelow(t *testing.T) {
	t.Parallel()
	node := newFakeNode(t)
	node.addDevice("253:0", "dm-0")
	node.addDevice("9:0", "md0")
	for i, disk := range []string{"sda", "sdb"} {
		node.addDevice(fmt.Sprintf("8:%d", 16*i), disk)
		node.addDevice(fmt.Sprintf("8:%d", 16*i+1), disk+"/"+disk+"1")
		node.link("../../"+disk+"/"+disk+"1", "sys/devices/block/md0/slaves/"+disk+"1")
	}
	node.link("../../md0", "sys/devices/block/dm-0/slaves/md0")
	node.write("sys/devices/block/sdb/device/state", "offline")
	node.write("sys/devices/block/md0/md/degraded", "1\n")
	node.addDevice("259:0", "nvme0n1")
	node.addDevice("259:1", "nvme0n1/nvme0n1p1")
	node.write("root/dev/dm-0", "")
	node.link("../dm-0", "root/dev/mapper/data")
	node.setMounts("253:0 / ext4 /dev/mapper/root", "0:40 /a btrfs /dev/nvme0n1p1", "0:41 /b btrfs /dev/mapper/data", "0:42 /c nfs server:/c", "0:43 /d tmpfs tmpfs")
	c := &checker{env: &check.Env{Files: node.files()}}
	for point, want := range map[string][]string{
		"/":  {"dm-0", "md0", "sda", "sdb"},
		"/a": {"nvme0n1"},
		"/b": {"dm-0", "md0", "sda", "sdb"},
		"/c": nil,
		"/d": nil,
	} {
		mounts, _ := findMounts(node.files(), []string{point})
		if got := mounts[0].Disks(c.env.Files); !slices.Equal(got, want) {
			t.Errorf("below %s: got %v, want %v", point, got, want)
		}
	}
	node.start("/")(0).Expect("/", health.Warning, "has a device that does not work: sdb", "is on a degraded array: md0 has lost disks: 1")
}

func TestReadOnly(t *testing.T) {
	t.Parallel()
	for mount, want := range map[string]string{
		"254:0 / ext4 /dev/dm-0 ro ro":                   "", // by design: the node does not write to it
		"7:1 /var/log squashfs /dev/loop1 ro ro":         "",
		"8:1 /var/log ext4 /dev/sda1":                    "",
		"8:1 /var/log ext4 /dev/sda1 rw ro":              "was turned read-only after an error",
		"8:1 /var/log ext4 /dev/sda1 rw rw,emergency_ro": "was turned read-only after an error", // since Linux 6.15
		"8:1 /var/log xfs /dev/sda1 ro ro":               "is read-only",
	} {
		node := newFakeNode(t)
		node.setMounts(mount)
		env := checktest.Env()
		env.Files = node.files()
		status := health.Critical
		if want == "" {
			status = health.OK
		}
		checktest.Start(t, lenientSettings(), env).Run(t).Expect(strings.Fields(mount)[1], status, want)
	}
}

// The root of the node is mounted elsewhere, as in a container. There is one result for each file
// system, and only etcd's directory is written to.
func TestDetection(t *testing.T) {
	t.Parallel()
	node := newFakeNode(t)
	node.setMounts("8:1 / ext4 /dev/sda1")
	anHourAgo := time.Now().Add(-time.Hour).Truncate(time.Second)
	isWritten := map[string]bool{"data/etcd": true, "var/lib/kubelet": false, "data/docker": false}
	for dir := range isWritten {
		node.write("root/"+dir+"/member/wal/0.wal", "")
		try.Must(t, os.Chtimes(filepath.Join(node.root, "root", dir), anHourAgo, anHourAgo))
	}
	node.write("root/var/lib/grapevine/mesh", "")
	node.link("/data/docker", "root/var/lib/docker") // relative to the node's root
	node.write("root/etc/kubernetes/manifests/etcd.yaml", `spec: {containers: [{command: ["etcd", "--data-dir=/data/etcd/"]}]}`)
	env := checktest.Env()
	env.Files, env.Storage = node.files(), "/var/lib/grapevine"
	s := lenientSettings()
	checktest.Start(t, s, env).Run(t).Expect("/", health.OK, "holds etcd's data")
	s.Thresholds.Fsync = check.Latency{Warning: time.Nanosecond}
	got := checktest.Start(t, s, env).Run(t)
	v := got.Expect("/", health.Warning, "disk / (/dev/sda1, ext4, holds etcd's data, the agent's state", ") takes ")
	if len(got.Verdicts) != 1 || v.Findings[0].Fault != "etcd-disk" {
		t.Errorf("verdicts %+v", got.Verdicts)
	}
	for dir, want := range isWritten {
		info, err := os.Stat(filepath.Join(node.root, "root", dir))
		try.Must(t, err)
		if info.ModTime().Equal(anHourAgo) == want {
			t.Errorf("%s: written to at %v", dir, info.ModTime())
		}
	}
	// SQLite works on a slow SD card.
	try.Must(t, os.RemoveAll(filepath.Join(node.root, "root")))
	node.write("root/var/lib/rancher/k3s/server/db/state.db", "")
	s.Thresholds.Fsync.Critical = time.Hour
	checktest.Start(t, s, env).Run(t).Expect("/", health.OK)
	s.Thresholds.Fsync.Critical = time.Nanosecond
	if v := checktest.Start(t, s, env).Run(t).Expect("/", health.Warning, "holds the cluster's SQLite database"); v.Findings[0].Fault != "etcd-disk" {
		t.Errorf("%+v", v.Findings)
	}
	env.Files.Root = filepath.Join(node.root, "absent")
	if _, err := s.Start(env); !errors.Is(err, check.ErrAbsent) {
		t.Errorf("without a root: %v", err)
	}
}

// Clusters that were tuned have etcd's log on a disk of its own. Without it, etcd stops.
func TestEtcdLogOnItsOwnDisk(t *testing.T) {
	t.Parallel()
	node := newFakeNode(t)
	node.setMounts("8:1 / ext4 /dev/sda1", "8:17 /wal ext4 /dev/sdb1")
	node.write("root/var/lib/etcd/member/snap/db", "")
	node.write("root/wal/etcd/0.wal", "")
	node.write("root/etc/kubernetes/manifests/etcd.yaml", `spec: {containers: [{command: ["etcd", "--wal-dir=/wal/etcd"]}]}`)
	env := checktest.Env()
	env.Files = node.files()
	s := lenientSettings()
	s.Thresholds.Fsync = check.Latency{Warning: time.Nanosecond}
	v := checktest.Start(t, s, env).Run(t).Expect("/wal", health.Warning, "holds etcd's data")
	if v.Findings[0].Fault != "etcd-disk" {
		t.Errorf("findings %+v", v.Findings)
	}
}

// k3s keeps everything in the directory that its data-dir names.
func TestOtherDataDir(t *testing.T) {
	t.Parallel()
	node := newFakeNode(t)
	node.setMounts("8:1 / ext4 /dev/sda1", "8:17 /srv ext4 /dev/sdb1")
	node.write("root/etc/rancher/k3s/config.yaml", "data-dir: /srv/k3s\n")
	node.write("root/srv/k3s/server/db/state.db", "")
	env := checktest.Env()
	env.Files = node.files()
	checktest.Start(t, lenientSettings(), env).Run(t).Expect("/srv", health.OK)
	s := lenientSettings()
	s.Thresholds.Fsync.Critical = time.Nanosecond
	checktest.Start(t, s, env).Run(t).Expect("/srv", health.Warning, "holds the cluster's SQLite database, containers and images")
}

// k3s creates a directory for etcd also if it uses SQLite.
func TestSQLiteInPlaceOfEtcd(t *testing.T) {
	t.Parallel()
	const database = "/var/lib/rancher/k3s/server/db"
	node := newFakeNode(t)
	node.setMounts("8:1 / ext4 /dev/sda1")
	node.write("root"+database+"/state.db", "")
	node.write("root"+database+"/etcd/name", "")
	try.Must(t, os.MkdirAll(filepath.Join(node.root, "root", database, ".grapevine-fsync/in-the-way"), 0o755))
	env := checktest.Env()
	env.Files = node.files()
	got := checktest.Start(t, lenientSettings(), env).Run(t)
	if reason := got.Verdict("/").Reason; !strings.Contains(reason, database) || strings.Contains(reason, "etcd") {
		t.Errorf("the reason is %q", reason)
	}
	if want := (health.Fact{Name: health.Datastore, Value: "SQLite"}); !slices.Contains(got.Facts, want) {
		t.Errorf("the facts are %v", got.Facts)
	}
}

// Of a path that does not exist, the file system is checked on which it would be.
func TestMissingPath(t *testing.T) {
	t.Parallel()
	node := newFakeNode(t)
	node.setMounts("8:1 / ext4 /dev/sda1", "8:2 /var/lib ext4 /dev/sda2")
	node.write("root/etc/hosts", "")
	got := node.start("/var/lib/ectd/data", "/etc/hosts")(0)
	got.Expect("/var/lib/ectd/data", health.Warning, "/var/lib/ectd/data does not exist or is not a directory: measured is /var/lib instead")
	got.Expect("/etc/hosts", health.Warning, "measured is /etc instead")
	got.Expect("/var/lib", health.OK)
	if took, _ := got.Value("disk_fsync_last_duration_seconds", "/var/lib", "/dev/sda2"); took <= 0 {
		t.Error("nothing was written")
	}
}

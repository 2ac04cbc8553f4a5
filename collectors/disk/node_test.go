package disk

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// fakeNode has the files of a node, /proc and /sys, as far as the check reads them.
type fakeNode struct {
	t    *testing.T
	root string
}

func newFakeNode(t *testing.T) fakeNode { return fakeNode{t, t.TempDir()} }

func (n fakeNode) files() nodefiles.Files {
	return nodefiles.Files{Proc: filepath.Join(n.root, "proc"), Sys: filepath.Join(n.root, "sys"), Root: filepath.Join(n.root, "root")}
}

func (n fakeNode) write(path, content string) {
	n.t.Helper()
	path = filepath.Join(n.root, path)
	try.Must(n.t, os.MkdirAll(filepath.Dir(path), 0o755))
	try.Must(n.t, os.WriteFile(path, []byte(content), 0o600))
}

func (n fakeNode) link(target, path string) {
	n.t.Helper()
	path = filepath.Join(n.root, path)
	try.Must(n.t, os.MkdirAll(filepath.Dir(path), 0o755))
	try.Must(n.t, os.Symlink(target, path))
}

// addDevice adds a disk, such as "sda", or a partition, such as "sda/sda1".
func (n fakeNode) addDevice(number, name string) {
	n.t.Helper()
	base := filepath.Base(name)
	n.write("sys/devices/block/"+name+"/dev", number)
	n.link("../../devices/block/"+name, "sys/dev/block/"+number)
	n.link("../../devices/block/"+name, "sys/class/block/"+base)
	if base != name {
		n.write("sys/devices/block/"+name+"/partition", "1")
		return
	}
	n.link("../devices/block/"+name, "sys/block/"+name)
	n.setStats(name, 0, 0)
}

// setStats sets the numbers of completed reads and of requests in progress.
func (n fakeNode) setStats(name string, reads, inProgress int) {
	n.t.Helper()
	n.write("sys/devices/block/"+name+"/stat", fmt.Sprintf("%d 0 0 90 500 0 0 2500 %d 7000 0 0 0 0 0 9 18", reads, inProgress))
}

// setMounts writes the mount table from lines such as "8:1 /data ext4 /dev/sda1 ro rw". The last two
// fields are the options of the mount and of the file system; both are "rw" by default.
func (n fakeNode) setMounts(lines ...string) {
	n.t.Helper()
	var table strings.Builder
	for i, line := range lines {
		fields := append(strings.Fields(line), "rw", "rw")
		fmt.Fprintf(&table, "%d 1 %s / %s %s,relatime - %s %s %s\n", i+20, fields[0], fields[1], fields[4], fields[2], fields[3], fields[5])
		try.Must(n.t, os.MkdirAll(filepath.Join(n.root, "root", fields[1]), 0o755))
	}
	n.write("proc/1/mountinfo", table.String())
}

// start starts the check of some paths. The function that it returns runs the check after the given
// time has passed on its clock.
func (n fakeNode) start(paths ...string) func(passed time.Duration) checktest.Seen {
	s := lenientSettings(paths...)
	s.Thresholds.Stuck = Check.Settings().(*settings).Thresholds.Stuck
	s.Thresholds.Fsync = check.Latency{}
	env := checktest.Env()
	env.Files = n.files()
	c := checktest.Start(n.t, s, env)
	now := time.Now()
	c.Now = func() time.Time { return now }
	return func(passed time.Duration) checktest.Seen {
		n.t.Helper()
		now = now.Add(passed)
		return c.Run(n.t)
	}
}

package disk

import (
	"context"
	"fmt"
	"io/fs"
	"syscall"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/internal/base/blocking"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/node/mounts"
)

// newFileSystem returns a writable file system of 100 bytes with one directory, on which nothing is wrong.
func newFileSystem() *fileSystem {
	d := &directory{path: "/data/dir", purpose: purpose{measureWrite: true}}
	d.space = space{total: 100, available: 100, inodes: 100, inodesFree: 100}
	return &fileSystem{
		Mount:       mounts.Mount{Point: "/data", Device: "/dev/sda1", Type: "ext4"},
		directories: []*directory{d},
		writeTook:   time.Millisecond,
	}
}

func judge(t *testing.T, s *fileSystem) checktest.Seen {
	t.Helper()
	c := &checker{
		settings:    *Check.Settings().(*settings),
		env:         checktest.Node(t, nil),
		wasWritable: make(map[string]bool),
	}
	return checktest.Of(func(_ context.Context, r *check.Report) error {
		c.judgeFileSystem(r, s)
		return nil
	}, time.Minute).Run(t)
}

func TestJudgeFileSystem(t *testing.T) {
	failWith := func(step string, err error) func(*fileSystem) {
		return func(s *fileSystem) { s.writeErr = fmt.Errorf("%s: %w", step, err) }
	}
	holdEtcd := func(s *fileSystem, fsync time.Duration) {
		s.directories[0].database = etcdData
		s.writeTook = fsync
	}
	for _, test := range []struct {
		name   string
		change func(*fileSystem)
		status health.Status
		reason string
		fault  fault.Name
	}{
		{"healthy", func(*fileSystem) {}, health.OK, "", ""},

		{"etcd: fsync below the limit", func(s *fileSystem) { holdEtcd(s, 99*time.Millisecond) }, health.OK, "", ""},
		{"etcd: fsync at the warning limit", func(s *fileSystem) { holdEtcd(s, 100*time.Millisecond) }, health.Warning, "disk /data (/dev/sda1, ext4, holds etcd's data) takes 0.1 s to write and fsync 4 KiB", fault.EtcdDisk},
		{"etcd: fsync at the critical limit", func(s *fileSystem) { holdEtcd(s, time.Second) }, health.Critical, "takes 1 s", fault.EtcdDisk},
		{"others: fsync below the limit", func(s *fileSystem) { s.writeTook = 999 * time.Millisecond }, health.OK, "", ""},
		{"others: fsync at the limit", func(s *fileSystem) { s.writeTook = time.Second }, health.Warning, "takes 1 s", fault.Disk},

		{"fsync hangs", func(s *fileSystem) { s.writeErr = &blocking.Stuck{Step: "fsync", For: 7 * time.Second} }, health.Critical, "does not respond: /data/dir: fsync has not returned for 7 s", fault.Disk},
		{"input/output error", failWith("fsync", syscall.EIO), health.Critical, "fails: /data/dir: fsync: input/output error", fault.Disk},
		{"no space", failWith("create", syscall.ENOSPC), health.Critical, "has no space: /data/dir: create: no space left on device", fault.FullDisk},
		{"no permission", failWith("create", fs.ErrPermission), health.Unknown, "The agent has to run as root", fault.Disk},
		{"read-only for the agent alone", failWith("create", syscall.EROFS), health.Unknown, "/data/dir is mounted read-only in its container", fault.Disk},
		{"second directory hangs", func(s *fileSystem) {
			s.directories = append(s.directories, &directory{path: "/data/logs", err: &blocking.Stuck{Step: "stat"}})
		}, health.Critical, "does not respond: /data/logs: stat has not returned", fault.Disk},

		{"read-only", func(s *fileSystem) {
			s.ReadOnly = true
			s.writeErr = syscall.EROFS
		}, health.Critical, "is read-only", fault.Disk},
		{"turned read-only after an error", func(s *fileSystem) {
			s.ReadOnly = true
			s.Damaged = true
		}, health.Critical, "was turned read-only after an error", fault.Disk},

		{"usage below the limit", func(s *fileSystem) { s.directories[0].space.available = 16 }, health.OK, "", ""},
		{"usage at the warning limit", func(s *fileSystem) { s.directories[0].space.available = 15 }, health.Warning, "is 85 % full: 15 bytes of 100 bytes are available", fault.FullDisk},
		{"usage at the critical limit", func(s *fileSystem) { s.directories[0].space.available = 5 }, health.Critical, "is 95 % full", fault.FullDisk},
		{"inodes at the warning limit", func(s *fileSystem) { s.directories[0].space.inodesFree = 15 }, health.Warning, "has 85 % of its inodes in use", fault.FullDisk},
		{"no fixed number of inodes", func(s *fileSystem) {
			s.directories[0].space.inodes = 0
			s.directories[0].space.inodesFree = 0
		}, health.OK, "", ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			s := newFileSystem()
			test.change(s)
			v := judge(t, s).Expect("/data", test.status, test.reason)
			if len(v.Findings) > 0 && v.Findings[0].Fault != test.fault {
				t.Errorf("got the fault %s, want %s", v.Findings[0].Fault, test.fault)
			}
		})
	}
}

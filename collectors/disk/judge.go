package disk

import (
	"errors"
	"os"
	"slices"
	"strings"
	"syscall"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/base/blocking"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

func (c *checker) judgeFileSystem(r *check.Report, s *fileSystem) {
	subject := r.About(s.Point, s.describe()).Of(fault.DiskKind)
	if s.database() != "" {
		subject.Of(fault.EtcdDiskKind)
		subject.Note("holds %s", s.database())
	}
	if datastore, replacesEtcd := datastores[s.database()]; replacesEtcd {
		r.Fact(health.Datastore, "", datastore)
	}
	if breaks := s.breaks(); len(breaks) > 0 {
		subject.Breaks(breaks...)
	}
	c.judgeWrite(r, subject, s)
	c.judgeReadOnly(subject, s)
	c.judgeSpace(r, subject, s)
	c.judgeDevices(r, subject, s)
}

// judgeWrite judges whether all directories responded, and how long the write took.
func (c *checker) judgeWrite(r *check.Report, subject *check.Subject, s *fileSystem) {
	wroteToDisk := s.directories[0].measureWrite
	took := s.writeTook
	if stuck, ok := errors.AsType[*blocking.Stuck](s.writeErr); ok {
		took = stuck.For
	}
	if took > 0 && wroteToDisk {
		fsyncLast.Set(r, took.Seconds(), s.Point, s.Device)
	}
	path, err := s.firstError()
	if err != nil {
		judgeError(subject, s, path, err)
		return
	}
	if wroteToDisk {
		subject.Took(took, c.fsyncLimit(s), "takes %s to write and fsync 4 KiB: etcd recommends less than 0.01 s").
			Fills(fault.DevicesBlank, strings.Join(s.devices, " "))
	}
}

// fsyncLimit returns the limit for the data of etcd and for configured paths. On other file systems a
// slow fsync is at most a warning.
func (c *checker) fsyncLimit(s *fileSystem) check.Latency {
	limit := c.Thresholds.Fsync
	if s.database() == etcdData || len(c.Paths) > 0 {
		return limit
	}
	limit.Warning = limit.Critical
	limit.Critical = 0
	return limit
}

func judgeError(subject *check.Subject, s *fileSystem, path string, err error) {
	stuck, isStuck := errors.AsType[*blocking.Stuck](err)
	switch {
	case isStuck:
		subject.Critical("does not respond: %s: %v", path, stuck).Fills(fault.DevicesBlank, strings.Join(s.devices, " "))
	case errors.Is(err, os.ErrPermission):
		subject.Unknown("cannot be checked: %s: %v. The agent has to run as root", path, err)
	case errors.Is(err, syscall.EROFS) && s.ReadOnly: // judgeReadOnly reports it
	case errors.Is(err, syscall.EROFS):
		subject.Unknown("cannot be written to by the agent: %s is mounted read-only in its container", path)
	case errors.Is(err, syscall.ENOSPC):
		subject.Critical("has no space: %s: %v", path, err).Of(fault.FullDiskKind).Is(s.form()).Breaks(s.breaks()...)
	default:
		subject.Critical("fails: %s: %v", path, err)
	}
}

// judgeReadOnly reports a read-only file system if it has been writable or if the node needs to write
// to it. Others are read-only by design, such as / of Talos.
func (c *checker) judgeReadOnly(subject *check.Subject, s *fileSystem) {
	switch {
	case !s.ReadOnly:
		c.wasWritable[s.Point] = true
	case s.Damaged:
		subject.Critical("was turned read-only after an error")
	case c.wasWritable[s.Point]:
		subject.Critical("has become read-only: it was remounted, or had an error")
	case c.needsWrites(s):
		subject.Critical("is read-only")
	}
}

// needsWrites reports whether the node writes to the file system. That is not known of configured
// paths, and / alone can be read-only.
func (c *checker) needsWrites(s *fileSystem) bool {
	if len(c.Paths) > 0 || imageTypes[s.Type] {
		return false
	}
	return slices.ContainsFunc(s.directories, func(d *directory) bool { return d.path != "/" })
}

// evictionUsage is the usage of a disk from which the kubelet evicts pods by default.
const evictionUsage = 0.9

// judgeSpace judges space and inodes. Read-only file systems are full by design.
func (c *checker) judgeSpace(r *check.Report, subject *check.Subject, s *fileSystem) {
	now := s.directories[0].space
	if s.directories[0].err != nil || s.ReadOnly || now.total == 0 {
		return
	}
	sizeBytes.Set(r, now.total, s.Point, s.Device)
	available.Set(r, now.available, s.Point, s.Device)
	inodes.Set(r, now.inodes, s.Point, s.Device)
	inodesFree.Set(r, now.inodesFree, s.Point, s.Device)
	usage := 1 - now.available/now.total
	subject.Limit(usage, c.Thresholds.Usage, "is %s full: %s of %s are available to ordinary users", text.Size(now.available), text.Size(now.total)).
		Of(fault.FullDiskKind).
		ExhaustedFrom(evictionUsage).
		Is(s.form()).
		Breaks(s.breaks()...)
	if now.inodes > 0 {
		inodeUsage := 1 - now.inodesFree/now.inodes
		subject.Limit(inodeUsage, c.Thresholds.Inodes, "has %s of its inodes in use").
			Of(fault.FullDiskKind).
			ExhaustedFrom(evictionUsage).
			Is(fault.NoInodes).
			Breaks(s.breaks()...)
	}
}

package system

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
)

// minAvailable is the share of available memory at which the node itself is not short of memory.
// Then the only containers that wait are those at their own limit.
const minAvailable = 0.1

// checkMemory also exports the pressure on disks and processors, but does not judge it: a backup, or a
// container at its CPU limit, increases it to 100 % on a healthy node.
func (c *checker) checkMemory(r *check.Report) {
	for _, resource := range []string{"cpu", "io", "memory"} {
		stats, err := c.proc.PSIStatsForResource(resource)
		if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.EOPNOTSUPP) {
			continue // this kernel does not measure it
		}
		if stats.Some != nil {
			pressure.Set(r, stats.Some.Avg60/100, resource)
		}
		if resource != "memory" {
			continue
		}
		subject := r.About("memory pressure", "node "+c.env.Node)
		available, availableErr := c.readAvailableMemory()
		err = errors.Join(err, availableErr)
		if err != nil || stats.Full == nil {
			subject.Unknown("does not show its memory pressure: %v", cmp.Or(err, errFormat))
			continue
		}
		if available < minAvailable {
			subject.Limit(stats.Full.Avg60/100, c.Thresholds.MemoryPressure,
				"is short of memory: all tasks waited for it during %s of the last minute, and %s of it is available", text.Percent(available)).
				Fills(fault.ResourceBlank, string(fault.Memory)).
				ExhaustedFrom(check.Full)
		}
	}
}

// readAvailableMemory returns the available share of the memory, from 0 to 1.
func (c *checker) readAvailableMemory() (float64, error) {
	memory, err := c.proc.Meminfo()
	if err != nil {
		return 0, err
	}
	if memory.MemAvailableBytes == nil || memory.MemTotalBytes == nil {
		return 0, errFormat
	}
	return float64(*memory.MemAvailableBytes) / float64(*memory.MemTotalBytes), nil
}

func (c *checker) checkOpenFiles(r *check.Report) {
	subject := r.About("open files", "node "+c.env.Node)
	numbers, err := c.proc.SysctlInts("fs.file-nr") // open, unused, limit
	if err != nil || len(numbers) != 3 || numbers[2] <= 0 {
		subject.Unknown("does not show its number of open files: %v", cmp.Or(err, errFormat))
		return
	}
	open := numbers[0]
	limit := numbers[2]
	openFiles.Set(r, float64(open))
	openFilesLimit.Set(r, float64(limit))
	subject.Limit(float64(open)/float64(limit), c.Thresholds.OpenFiles, "can open few more files: %s of fs.file-max are open, %d of %d", open, limit).
		ExhaustedFrom(check.Full)
}

func (c *checker) checkThreads(r *check.Report) {
	subject := r.About("pids", "node "+c.env.Node)
	count, err := c.countThreads()
	maxPID, maxPIDErr := c.proc.SysctlInts("kernel.pid_max")
	maxThreads, maxThreadsErr := c.proc.SysctlInts("kernel.threads-max")
	err = errors.Join(err, maxPIDErr, maxThreadsErr)
	if err != nil || min(maxPID[0], maxThreads[0]) <= 0 {
		subject.Unknown("does not show its number of threads: %v", cmp.Or(err, errFormat))
		return
	}
	limit := min(maxPID[0], maxThreads[0])
	c.threadLimit = limit
	threads.Set(r, float64(count))
	threadsLimit.Set(r, float64(limit))
	subject.Limit(float64(count)/float64(limit), c.Thresholds.Threads, "can start few more threads: %s of its process IDs are in use, %d of %d", count, limit).
		Fills(fault.ResourceBlank, string(fault.ProcessIDs)).
		ExhaustedFrom(check.Full)
}

func (c *checker) countThreads() (int, error) {
	content, err := nodefiles.ReadKernelFile(filepath.Join(c.env.Files.Proc, "loadavg"))
	if err != nil {
		return 0, err
	}
	var load float64
	var running, all int
	_, err = fmt.Sscanf(string(content), "%f %f %f %d/%d", &load, &load, &load, &running, &all)
	return all, err
}

// checkInotify tries to create another instance, because all pods of a user share the limits.
func (c *checker) checkInotify(r *check.Report) {
	subject := r.About("inotify", "node "+c.env.Node)
	err := tryInotify()
	switch {
	case errors.Is(err, unix.EMFILE):
		subject.Critical("has no inotify instance left: raise fs.inotify.max_user_instances")
	case errors.Is(err, unix.ENOSPC):
		subject.Critical("has no inotify watch left: raise fs.inotify.max_user_watches")
	case err != nil:
		subject.Unknown("does not let the agent use inotify: %v", err)
	}
}

func tryInotify() error {
	fd, err := unix.InotifyInit1(unix.IN_CLOEXEC)
	if err != nil {
		return err
	}
	defer unix.Close(fd)
	_, err = unix.InotifyAddWatch(fd, "/", unix.IN_DELETE_SELF)
	return err
}

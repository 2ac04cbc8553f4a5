package real

import (
	"os"
	"slices"
	"testing"

	"github.com/prometheus/procfs"
)

// The program that has started this one stands for the agents of other tests.
func TestSlowDiskIsHiddenFromOtherPrograms(t *testing.T) {
	disk := NeedSlowDisk(t)
	isSeenBy := func(pid int) bool {
		mounts, err := procfs.GetProcMounts(pid)
		if err != nil {
			t.Fatal(err)
		}
		return slices.ContainsFunc(mounts, func(m *procfs.MountInfo) bool { return m.MountPoint == disk.Dir })
	}
	if !isSeenBy(os.Getpid()) {
		t.Errorf("%s is not in the mount table of the test", disk.Dir)
	}
	if isSeenBy(os.Getppid()) {
		t.Errorf("%s is in the mount table of another program", disk.Dir)
	}
}

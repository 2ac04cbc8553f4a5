package nodefiles

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/procfs"

	"github.com/grapevine-mesh/grapevine/internal/addon"
)

// clockTick is the unit of the times in procfs, on all architectures that Linux has today.
const clockTick = 10 * time.Millisecond

// ProcessStarts returns when the running processes with these names have started, by name and the oldest first.
func (f Files) ProcessStarts(names []string) map[string][]time.Time {
	starts := map[string][]time.Time{}
	proc, err := procfs.NewFS(f.Proc)
	booted, isKnown := f.exactBootTime()
	if err != nil || !isKnown {
		return starts
	}
	wanted := map[string]string{} // by the name that the kernel has
	for _, name := range names {
		wanted[addon.CutByKernel(name)] = name
	}
	processes, _ := proc.AllProcs() // without them nothing is found
	for _, process := range processes {
		name, isWanted := wanted[readName(f.Proc+"/"+strconv.Itoa(process.PID))]
		if !isWanted {
			continue
		}
		if stat, err := process.Stat(); err == nil && stat.State != "Z" {
			// The kernel rounds down, and a program must not seem to have started before the edit that it has read.
			starts[name] = append(starts[name], booted.Add(time.Duration(stat.Starttime+2)*clockTick))
		}
	}
	for _, times := range starts {
		slices.SortFunc(times, time.Time.Compare)
	}
	return starts
}

// exactBootTime does not use /proc/stat, which has only seconds.
func (f Files) exactBootTime() (booted time.Time, isKnown bool) {
	content, _ := ReadKernelFile(f.Proc + "/uptime")
	seconds, _, _ := strings.Cut(string(content), " ")
	uptime, err := time.ParseDuration(seconds + "s")
	return time.Now().UTC().Add(-uptime), err == nil
}

//go:build linux

package main

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"time"

	"github.com/KimMachineGun/automemlimit/memlimit"
	"golang.org/x/sys/unix"

	"github.com/grapevine-mesh/grapevine/internal/base/beat"
	"github.com/grapevine-mesh/grapevine/internal/base/resident"
)

// heapShare is how much of the memory limit of its cgroup the agent uses for Go's heap and stacks. The
// buffers of its connections and the pages of the program need the rest.
const heapShare = 0.55

// saveResources sets up Go's runtime for a program that runs on every node and needs less than a hundredth
// of a processor. GOGC, GOMAXPROCS and GOMEMLIMIT in the environment take precedence.
func saveResources() {
	_, _ = memlimit.Set(memlimit.WithRatio(heapShare)) // fails where there are no cgroups

	if os.Getenv("GOGC") == "" {
		pacing.Do(func() { go paceCollections() })
	}
	if os.Getenv("GOMAXPROCS") == "" {
		runtime.GOMAXPROCS(1) // waking a second thread costs more than it gains
	}
	time.AfterFunc(time.Minute, func() { // much is needed only at the start
		debug.FreeOSMemory()
		_ = resident.ReleaseProgram() // if it fails, the kernel does the same when memory is short
	})
}

// pacing starts paceCollections once, although the agent starts again when its address changes.
var pacing sync.Once

// paceCollections adapts the garbage collector to the size of the heap, until the program ends.
func paceCollections() {
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	percent := minGCPercent // the heap grows fast while the agent joins a large cluster
	for {
		debug.SetGCPercent(percent)
		<-beat.After(30 * time.Second)
		metrics.Read(live)
		percent = gcPercent(live[0].Value.Uint64())
	}
}

const (
	// minGCPercent is for large heaps, where memory matters more than processor time.
	minGCPercent = 35
	// minGarbage is how many bytes a small heap grows between collections. With minGCPercent, they
	// would take a seventh of the processor time.
	minGarbage = 8_000_000
)

func gcPercent(liveBytes uint64) int {
	return max(minGCPercent, int(100*minGarbage/max(liveBytes, minGarbage/2)))
}

// timerSlack is by how much the kernel may delay the timers of this program, in nanoseconds,
// so that it wakes up once for several. Go's own monitor pauses as long. What arrives from
// the network is not delayed.
const timerSlack = 10_000_000

// delayTimers starts this program again with timerSlack, which saves a quarter of its
// processor time. A thread inherits the setting from the one that starts it, and Go has
// started some before main. If anything fails, the program continues without.
func delayTimers() {
	program, err := os.Executable()
	if err != nil {
		return
	}
	slack, err := currentTimerSlack()
	if err != nil || slack >= timerSlack {
		return
	}
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	_ = unix.Prctl(unix.PR_SET_TIMERSLACK, timerSlack, 0, 0, 0)
	// Some sandboxes ignore the setting. Without this test, the program would start again forever.
	if slack, err := currentTimerSlack(); err == nil && slack == timerSlack {
		_ = unix.Exec(program, os.Args, os.Environ())
	}
}

// currentTimerSlack returns that of the current thread, in nanoseconds.
func currentTimerSlack() (int, error) {
	return unix.PrctlRetInt(unix.PR_GET_TIMERSLACK, 0, 0, 0, 0)
}

// Package beat makes the regular work of a process happen at the same moments, a second apart. For an
// agent at rest, waking the processor costs more than the work itself.
package beat

import (
	"sync/atomic"
	"time"
)

// first is the time of the first beat; nil before Start.
var first atomic.Pointer[time.Time]

// Start sets the beat of this process: now, and each whole second after it. Each process has its own, so
// that the nodes of a cluster do not all send at the same moment.
func Start() { first.Store(new(time.Now())) }

// Floor returns the last beat that is not after t. Before Start it returns t.
func Floor(t time.Time) time.Time {
	start := first.Load()
	if start == nil {
		return t
	}
	return start.Add(t.Sub(*start).Truncate(time.Second))
}

// After is like time.After. But if d is a number of whole seconds, the wait ends on a beat, which is less
// than a second early.
func After(d time.Duration) <-chan time.Time {
	if d%time.Second != 0 {
		return time.After(d)
	}
	return time.After(time.Until(Floor(time.Now().Add(d))))
}

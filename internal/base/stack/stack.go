// Package stack saves the time in which the runtime enlarges the stacks of short-lived goroutines.
package stack

// frameSize makes the runtime choose a stack of 16 kB, which is enough for most requests.
const frameSize = 10_000

// Grow enlarges the stack of a goroutine that has just started. Otherwise the runtime doubles it several
// times later, and each time has to adjust all calls that are on it.
func Grow() { reserveFrame(0) }

// reserveFrame has a large frame, which it does not touch if index is 0.
//
//go:noinline
func reserveFrame(index int) byte {
	if index == 0 {
		return 0
	}
	var frame [frameSize]byte
	frame[index] = 1
	return frame[index/2]
}

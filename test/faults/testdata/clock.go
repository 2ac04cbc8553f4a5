package main

import (
	"os"
	"time"
)

// now is a clock that is ahead while a file exists. All nodes of the test share the clock of one kernel.
func now() time.Time {
	if _, err := os.Stat("/var/lib/grapevine/clock-ahead"); err != nil {
		return time.Now()
	}
	return time.Now().Add(90 * time.Second)
}

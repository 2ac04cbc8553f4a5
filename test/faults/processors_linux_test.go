package faults

import (
	"context"
	"testing"
	"time"

	"github.com/prometheus/procfs"
)

// All nodes share the processors of one computer, also with other work on it. When these are busy, programs on
// the nodes really are slow.
const (
	busyInterval = 10 * time.Second // for how long the processors are watched at a time
	minIdleShare = 0.1              // with less idle time they are busy
)

// busyNodes are the findings that are true after the processors of the computer were busy, as when many pods start or end.
var busyNodes = []string{
	`\|etcd\|\S+ \w+: .* (took \S+ s to (read a key|give its status)|read a key: no answer within|for a database commit)`,
	`\|(cri|docker)\|\S+ warning: .* (takes \S+ s to create, run and remove|has not finished) a container`,
	`\|apiserver\|\S+ \w+: .* took \S+ s to read one object`,    // from etcd
	`^cp-1\|disk\|/var/lib/etcd warning: .* to write and fsync`, // a program of this test serves that disk
}

// explainBusyProcessors explains the findings of the busyInterval that has just ended.
func explainBusyProcessors(ended time.Time) explanation {
	return explanation{reason: "the processors were busy", findings: busyNodes, from: ended.Add(-busyInterval), to: ended.Add(recovery)}
}

// watchProcessors calls onBusy after each interval in which the processors were busy, until ctx ends.
func watchProcessors(ctx context.Context, onBusy func(time.Time)) error {
	before, err := readProcessorTime()
	if err != nil {
		return err
	}
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(busyInterval):
		}
		after, err := readProcessorTime()
		if err != nil {
			return err
		}
		if wereBusy(before, after) {
			onBusy(time.Now())
		}
		before = after
	}
}

func readProcessorTime() (procfs.CPUStat, error) {
	proc, err := procfs.NewDefaultFS()
	if err != nil {
		return procfs.CPUStat{}, err
	}
	stat, err := proc.Stat()
	return stat.CPUTotal, err
}

// wereBusy counts the time that the host of a virtual machine gives to others as used.
func wereBusy(before, after procfs.CPUStat) bool {
	idle := idleSeconds(after) - idleSeconds(before)
	used := usedSeconds(after) - usedSeconds(before)
	return idle/(idle+used) < minIdleShare
}

func idleSeconds(s procfs.CPUStat) float64 { return s.Idle + s.Iowait }

func usedSeconds(s procfs.CPUStat) float64 {
	return s.User + s.Nice + s.System + s.IRQ + s.SoftIRQ + s.Steal
}

func TestWereBusy(t *testing.T) {
	before := procfs.CPUStat{User: 100, Idle: 900}
	for name, test := range map[string]struct {
		after procfs.CPUStat
		want  bool
	}{
		"half idle":         {after: procfs.CPUStat{User: 110, Idle: 910}},
		"waiting for disks": {after: procfs.CPUStat{User: 110, Idle: 900, Iowait: 10}},
		"used by programs":  {after: procfs.CPUStat{User: 119, Idle: 901}, want: true},
		"taken by the host": {after: procfs.CPUStat{User: 105, Idle: 901, Steal: 14}, want: true},
	} {
		if got := wereBusy(before, test.after); got != test.want {
			t.Errorf("%s: got %t, want %t", name, got, test.want)
		}
	}
}

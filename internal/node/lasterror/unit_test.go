package lasterror

import (
	"slices"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/node/journal"
)

func TestStartErrors(t *testing.T) {
	const message = "etcd.service: Failed to locate executable: No such file"
	startError := journal.Entry{Message: message, IsFromRoot: true, IsError: true}
	others := []journal.Entry{
		{Message: message, IsError: true},
		{Message: message, IsFromRoot: true},
		{Message: "etcd.service: Failed to open a file, ignoring: No such file", IsFromRoot: true, IsError: true},
		{Message: "etcd.service: Failed with result 'exit-code'.", IsFromRoot: true, IsError: true},
	}
	want := []journal.Entry{startError}
	for name, entries := range map[string][]journal.Entry{"only an event": nil, "also among the entries": want} {
		if got := withStartErrors(entries, append(others, startError)); !slices.Equal(got, want) {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestPriorityCountsOnlyForLinesWithoutALevel(t *testing.T) {
	for message, want := range map[string]level{"giving up": failure, started: info, exits: fatal} {
		if got := recordsOf([]journal.Entry{{Message: message, IsError: true}}); got[0].level != want {
			t.Errorf("%s: the level is %d, want %d", message, got[0].level, want)
		}
	}
}

func TestServiceStartsUntilItIsReady(t *testing.T) {
	event := func(id journal.Event, run string) journal.Entry {
		return journal.Entry{Event: id, Invocation: run, IsFromRoot: true}
	}
	got := reportsOf([]journal.Entry{event(journal.StartBegun, "b"), event(journal.Started, "a"), event(journal.StartBegun, "a")})
	if got["a"].isStarting || !got["b"].isStarting {
		t.Errorf("got %v", got)
	}
}

// Otherwise it would apply to all lines that have no run.
func TestEventWithoutARunEndsNothing(t *testing.T) {
	if got := reportsOf([]journal.Entry{{Event: journal.StopBegun, IsFromRoot: true}}); len(got) > 0 {
		t.Errorf("got %v", got)
	}
}

func TestStoppedServiceHasNoReason(t *testing.T) {
	now := time.Now()
	complaint := func(ago time.Duration) journal.Entry {
		return journal.Entry{Message: forbidden, Invocation: "a", Time: now.Add(-ago)}
	}
	log := excerpt{records: recordsOf([]journal.Entry{complaint(5 * time.Second), complaint(15 * time.Second), complaint(25 * time.Second)})}
	for state, want := range map[fault.ServiceState]bool{fault.ServiceStopped: false, fault.ServiceStarting: true} {
		problem := health.Result{Form: fault.NotRunning, Began: now, Observed: now, Names: fault.Names{fault.ServiceStateBlank: string(state)}}
		q := newQuestion(fault.KubeletKind, fault.Log{}, &problem, nil)
		if r, found := q.choose(log); found != want {
			t.Errorf("%s: got %q", state, r.text)
		}
	}
}

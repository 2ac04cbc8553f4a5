package history

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/collectors"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/test/try"
)

func TestMerge(t *testing.T) {
	noon := time.Date(2026, 5, 1, 12, 0, 0, 0, time.UTC)
	// From and To are in seconds after noon. To 0 means that the problem is ongoing.
	event := func(kind, check, text string, status health.Status, from, to int, nodes ...string) Event {
		span := diagnosis.Span{Status: status, From: noon.Add(time.Duration(from) * time.Second)}
		if to > 0 {
			span.To = noon.Add(time.Duration(to) * time.Second)
		}
		e := Event{Span: span, Kind: kind, Check: check, Text: text, Nodes: nodes}
		if kind == Cause {
			e.ID = check
		}
		return e
	}
	withFault := func(fault, form string, e Event) Event {
		e.Fault = fault
		e.Form = form
		return e
	}
	full := withFault("full-disk", "", event(Result, "disk", "x", health.Warning, 0, 100, "a"))
	slow := withFault("disk", "", event(Result, "disk", "x", health.Warning, 5, 100, "b"))
	hangs := withFault("disk", "hangs", event(Result, "disk", "x", health.Warning, 9, 100, "c"))
	// lastKnown returns an event whose nodes have been silent since to.
	lastKnown := func(e Event) Event {
		e.LastKnown = e.To
		e.To = time.Time{}
		return e
	}
	for _, tc := range []struct {
		name   string
		events []Event
		causes []string // texts
		others []Event
	}{
		{
			name: "several nodes have the same problem",
			events: []Event{
				event(Result, "dns", "slow", health.Warning, 0, 100, "b"),
				event(Result, "dns", "down", health.Critical, 30, 200, "a"),
			},
			others: []Event{event(Result, "dns", "down", health.Critical, 0, 200, "a", "b")},
		},
		{
			name: "it is ongoing on one of them",
			events: []Event{
				event(Result, "dns", "slow", health.Warning, 0, 0, "a"),
				event(Result, "dns", "slow", health.Warning, 10, 100, "b"),
			},
			others: []Event{event(Result, "dns", "slow", health.Warning, 0, 0, "a", "b")},
		},
		{
			name: "one of the nodes is silent, and it is ongoing on the other",
			events: []Event{
				lastKnown(event(Result, "dns", "slow", health.Warning, 0, 100, "a")),
				event(Result, "dns", "slow", health.Warning, 10, 0, "b"),
			},
			others: []Event{event(Result, "dns", "slow", health.Warning, 0, 0, "a", "b")},
		},
		{
			name: "one of the nodes is silent, and it has ended on the other",
			events: []Event{
				lastKnown(event(Result, "dns", "slow", health.Warning, 0, 100, "a")),
				event(Result, "dns", "slow", health.Warning, 10, 200, "b"),
			},
			others: []Event{lastKnown(event(Result, "dns", "slow", health.Warning, 0, 200, "a", "b"))},
		},
		{
			name: "it comes back later",
			events: []Event{
				event(Result, "dns", "slow", health.Warning, 0, 10, "a"),
				event(Result, "dns", "slow", health.Warning, 100, 110, "a"),
			},
			others: []Event{
				event(Result, "dns", "slow", health.Warning, 0, 10, "a"),
				event(Result, "dns", "slow", health.Warning, 100, 110, "a"),
			},
		},
		{name: "different faults and forms of one subject", events: []Event{full, slow, hangs}, others: []Event{full, slow, hangs}},
		{
			name:   "a cause is another fault of the same subject",
			events: []Event{event(Cause, "disk", "disk is slow", health.Critical, 0, 0, "a"), full},
			causes: []string{"disk is slow"},
			others: []Event{full},
		},
		{
			name: "it becomes worse after a long time",
			events: []Event{
				event(Result, "dns", "slow", health.Warning, 0, 600, "a"),
				event(Result, "dns", "down", health.Critical, 605, 700, "a"),
			},
			others: []Event{event(Result, "dns", "down", health.Critical, 0, 700, "a")},
		},
		{
			name: "a cause says the same",
			events: []Event{
				event(Cause, "disk", "disk is slow", health.Critical, 0, 0, "a"),
				event(Result, "disk", "slow", health.Critical, 5, 0, "a"),
			},
			causes: []string{"disk is slow"},
		},
		{
			name: "the problem is on more nodes than the cause",
			events: []Event{
				event(Cause, "disk", "disk is slow", health.Critical, 0, 0, "a"),
				event(Result, "disk", "slow", health.Critical, 5, 0, "a", "b"),
			},
			causes: []string{"disk is slow"},
			others: []Event{event(Result, "disk", "slow", health.Critical, 5, 0, "a", "b")},
		},
	} {
		t.Run(tc.name, func(t *testing.T) {
			causes, others := Merge(tc.events)
			var causeTexts []string
			for _, e := range causes {
				causeTexts = append(causeTexts, e.Text)
			}
			var gotOthers []Event
			for _, e := range others {
				gotOthers = append(gotOthers, e.Event)
			}
			if diff := cmp.Diff(tc.causes, causeTexts); diff != "" {
				t.Errorf("causes (-want +got):\n%s", diff)
			}
			if diff := cmp.Diff(tc.others, gotOthers, cmpopts.IgnoreFields(Event{}, "Spans")); diff != "" {
				t.Errorf("others (-want +got):\n%s", diff)
			}
		})
	}
}

// Two nodes that fail on different days are two rows, although their causes have one ID.
func TestFoldRepeats(t *testing.T) {
	var events []Event
	for day, node := range []string{"a", "b", "a"} {
		from := time.Now().AddDate(0, 0, day)
		events = append(events, Event{Span: diagnosis.Span{From: from, To: from.Add(time.Hour)}, Kind: Cause, ID: "silent", Nodes: []string{node}})
	}
	causes, _ := Merge(events)
	var got []string
	for _, p := range FoldRepeats(causes) {
		got = append(got, fmt.Sprint(p.Nodes, p.Times, len(p.Spans)))
	}
	if want := []string{"[a] 2 2", "[b] 1 1"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// A disk that is slow and then full has had two problems, although its status has not changed.
func TestFaultChanges(t *testing.T) {
	begin := time.Now()
	_, problems := Merge(recordTenMinutes(t, begin, func(now time.Time) diagnosis.Status {
		p := diagnosis.Problem{Node: "a", Result: health.Result{Check: "disk", Fault: "disk", Status: health.Critical, Since: begin}}
		if now.Sub(begin) > 5*time.Minute {
			p.Fault = "full-disk"
		}
		return diagnosis.Status{Time: now, Problems: []diagnosis.Problem{p}}
	}))
	var got []string
	for _, p := range problems {
		got = append(got, fmt.Sprint(p.Fault, " ", p.Start().Sub(begin).Round(time.Minute)))
	}
	if want := []string{"disk 0s", "full-disk 5m0s"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// A kubelet that hangs twice and is stopped once has two rows in a timeline.
func TestCausesOfOtherFormsAreNoRepeats(t *testing.T) {
	begin := time.Now()
	forms := map[time.Duration]fault.Form{0: fault.Hangs, 3 * time.Minute: fault.NotRunning, 6 * time.Minute: fault.Hangs}
	causes, _ := Merge(recordTenMinutes(t, begin, func(now time.Time) diagnosis.Status {
		s := diagnosis.Status{Time: now, Node: "a", Nodes: []diagnosis.Node{{Node: "a", Up: true}}}
		minute := now.Sub(begin).Truncate(time.Minute)
		if form, fails := forms[minute]; fails {
			s.Problems = []diagnosis.Problem{{Node: "a", Result: health.Result{
				Check: "kubelet", Fault: fault.Kubelet, Form: form, Status: health.Critical, Reason: string(form), Since: begin.Add(minute),
			}}}
		}
		diagnosis.New(collectors.Faults()).Diagnose(&s)
		return s
	}))
	var got []string
	for _, p := range FoldRepeats(causes) {
		got = append(got, fmt.Sprint(p.Text, " ", p.Times))
	}
	if want := []string{"hangs 2", "not-running 1"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// Version 0.3.0 has stored these events. The member etcd-1 fails, returns, and 25 s later fails again.
func TestSecondOutageHasARow(t *testing.T) {
	content, err := os.ReadFile("testdata/second-outage.json")
	try.Must(t, err)
	var events []Event
	try.Must(t, json.Unmarshal(content, &events))
	var got []string
	causes, others := Merge(events)
	for _, p := range slices.Concat(causes, others) {
		if slices.Contains(p.Nodes, "node-1") && p.Status == health.Critical {
			got = append(got, fmt.Sprint(p.Kind, " ", p.Start().Format(time.TimeOnly), " ", p.isOngoing()))
		}
	}
	if want := []string{"cause 09:05:16 false", "cause 09:07:02 true", "result 09:06:38 true"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

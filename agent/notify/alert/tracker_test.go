package alert

import (
	"maps"
	"slices"
	"testing"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/agent/notify/alert/alerttest"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
	"github.com/grapevine-mesh/grapevine/test/samples"
)

// A cause that the agent no longer sees is over only if the agent could see it.
func TestEndOfCause(t *testing.T) {
	cause := alerttest.Diagnose(t, samples.V020.Read(t, "status.json"), nil).Causes[0]
	lasting := func(status health.Status) diagnosis.Status {
		return diagnosis.Status{Lasting: map[diagnosis.Place]health.Status{{ID: cause.ID, Node: "n2"}: status}}
	}
	for name, test := range map[string]struct {
		later  diagnosis.Status
		isOver bool
	}{
		"the node has recovered":      {diagnosis.Status{Nodes: []diagnosis.Node{{Node: "n2", Up: true}}}, true},
		"the node was removed":        {diagnosis.Status{}, true},
		"the node is silent":          {diagnosis.Status{Nodes: []diagnosis.Node{{Node: "n2"}}}, false},
		"no check has found it OK":    {lasting(health.Critical), false},
		"it is only a warning now":    {lasting(health.Warning), true},
		"an effect is still critical": {diagnosis.Status{Unexplained: []diagnosis.Group{{Followed: cause.ID, Status: health.Critical}}}, false},
		"the agent has not joined":    {diagnosis.Observe(clusterview.View{Alone: "no seed answers"}), false},
	} {
		status := alerttest.Diagnose(t, samples.V020.Read(t, "status.json"), nil)
		tracker := Tracker{}
		tracker.Update(&status, Origin{}, status.Time)
		e := tracker[NewID(New(&status.Causes[0], "n2", Origin{}).Labels)]
		if e.IsDue(status.Time.Add(Interval)) {
			t.Error("an old problem is due as soon as it becomes a cause")
		}
		later := status.Time.Add(MinAbsence)
		tracker.Update(&test.later, Origin{}, later)
		if got := e.IsOver(MinAbsence, later); got != test.isOver {
			t.Errorf("%s: over: %v, want %v", name, got, test.isOver)
		}
	}
}

// A failing receiver changes the alerts of no incident, so a failed message never leads to another one.
func TestFailingReceiverRaisesNoAlert(t *testing.T) {
	addWarnings := func(s *diagnosis.Status) {
		for _, node := range ChooseSenders(s.NodesUp()) {
			p := diagnosis.Problem{Node: node}
			p.Check = "notifications"
			p.Subject = "webhook chat"
			p.Status = health.Warning
			p.Fault = fault.Notifications
			p.Breaks = []fault.Name{fault.Nothing}
			p.Since = s.Time
			s.Problems = append(s.Problems, p)
		}
	}
	for name, saved := range alerttest.Incidents(t) {
		alerts := func(change func(*diagnosis.Status)) []ID {
			status := alerttest.Diagnose(t, saved, change)
			tracker := Tracker{}
			tracker.Update(&status, Origin{}, status.Time)
			return slices.Sorted(maps.Keys(tracker))
		}
		if got, want := alerts(addWarnings), alerts(nil); !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", name, got, want)
		}
	}
}

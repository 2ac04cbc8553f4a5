package kubernetes

import (
	"fmt"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
)

// A bad verdict has to last, and is taken back at once.
func TestConfirmation(t *testing.T) {
	faulty := verdicts{storageReady: {status: corev1.ConditionFalse, reason: "Disk"}}
	unclear := verdicts{storageReady: {status: corev1.ConditionUnknown, reason: "Disk"}}
	silent := verdicts{storageReady: {status: withheld}}
	start := time.Date(2026, 11, 21, 2, 0, 0, 0, time.UTC)
	c := newConditions(nil)
	for _, step := range []struct {
		minute  int
		found   verdicts
		want    string // status, reason and time of the last transition
		changes bool
	}{
		{0, verdicts{}, "True NoFault 02:00", true},
		{1, verdicts{}, "True NoFault 02:00", false},
		{2, faulty, "True NoFault 02:00", false},
		{6, faulty, "True NoFault 02:00", false},
		{7, faulty, "False Disk 02:07", true},
		{8, faulty, "False Disk 02:07", false},
		{9, silent, "", true}, // a partition began
		{10, faulty, "", false},
		{14, silent, "", false}, // and another one
		{15, faulty, "", false},
		{20, faulty, "False Disk 02:20", true},
		{21, unclear, "False Disk 02:20", false},
		{26, unclear, "Unknown Disk 02:26", true},
		{27, verdicts{}, "True NoFault 02:27", true},
		{28, silent, "True NoFault 02:27", false},
		{33, silent, "", true},
	} {
		now := start.Add(time.Duration(step.minute) * time.Minute)
		changes := c.update(step.found, 5*time.Minute, now)
		got := ""
		for _, condition := range c.list(now) {
			if condition.Type == storageReady {
				got = fmt.Sprint(condition.Status, " ", condition.Reason, " ", condition.LastTransitionTime.Format("15:04"))
			}
		}
		if got != step.want || changes != step.changes {
			t.Errorf("minute %d: got %q, changed: %v; want %q, changed: %v", step.minute, got, changes, step.want, step.changes)
		}
	}
}

// An agent that was restarted goes on with what the API has.
func TestConditionsContinue(t *testing.T) {
	began := time.Date(2026, 11, 21, 2, 0, 0, 0, time.UTC)
	c := newConditions(nil)
	faulty := verdicts{storageReady: {status: corev1.ConditionFalse, reason: "Disk", message: "takes 2 s"}}
	c.update(faulty, 0, began)

	next := newConditions(c.list(began))
	faulty[storageReady] = verdict{status: corev1.ConditionFalse, reason: "Disk", message: "takes 3 s"}
	if next.update(faulty, 5*time.Minute, began.Add(time.Hour)) {
		t.Error("the same condition counts as a change")
	}
	storage := next.list(began.Add(time.Hour))[0]
	if !storage.LastTransitionTime.Time.Equal(began) || !strings.Contains(storage.Message, "3 s") {
		t.Errorf("got %+v, want the new message and the old time", storage)
	}
}

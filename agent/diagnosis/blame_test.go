package diagnosis_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/grapevine-mesh/grapevine/agent/advice"
	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

func TestWhoLendsItsSteps(t *testing.T) {
	for name, tc := range map[string]struct {
		checks   map[string]health.Status
		ifBroken bool
		isLent   bool
	}{
		"the clock is not checked":   {isLent: true},
		"its check has no result":    {checks: map[string]health.Status{"clock": health.Unknown}, isLent: true},
		"its check is OK":            {checks: map[string]health.Status{"clock": health.OK}},
		"the error does not name it": {ifBroken: true},
	} {
		s := parseExample(t, "0s n1 critical certificates /pki/ca.crt blames=clock")
		if tc.checks["clock"] == health.Unknown {
			s.Problems = append(s.Problems, found(0, "n1", "clock", "peers", health.Unknown, "cannot be compared"))
		}
		s.Problems[0].IfBroken = tc.ifBroken
		s.Nodes[0].Checks = tc.checks
		own := parseExample(t, "0s n1 critical certificates /pki/ca.crt")
		prepared.Fresh().Diagnose(s)
		prepared.Fresh().Diagnose(own)
		hasOwnSteps := slices.EqualFunc(s.Causes[0].Next, own.Causes[0].Next, func(a, b advice.Step) bool { return a.Text == b.Text })
		if hasOwnSteps == tc.isLent {
			t.Errorf("%s: got %v", name, s.Causes[0].Next)
		}
	}
}

func TestLineOfBlamedNode(t *testing.T) {
	problem := health.Result{
		Check: "cluster", Subject: "n2", Status: health.Critical, Since: atMinute(0), Fault: fault.KubeletAccess, Form: fault.NoCertificate,
		Blames: []fault.Suspect{{Fault: fault.KubeletAccess, Where: "n2"}},
	}
	facts := health.Facts{
		{Name: health.BlamedLog, Subject: "etcd-quorum  members etcd n2", Value: `{"source": "etcd", "text": "of a problem that is over"}`},
		{Name: health.BlamedLog, Subject: "kubelet-access no-certificate n2 kubelet-access n2", Value: `{"source": "kubelet.service", "text": "no serving certificate"}`},
	}
	s := diagnosis.Observe(clusterview.View{Self: "n1", Time: atMinute(1), Nodes: []clusterview.Node{
		{Name: "n1", Up: true, Snapshot: &health.Snapshot{Results: []health.Result{problem}}},
		{Name: "n2", Up: true, OK: 1, Snapshot: &health.Snapshot{Facts: facts}},
	}})
	prepared.Fresh().Diagnose(&s)
	cause := s.Causes[0]
	if errors := cause.Errors(); len(errors) != 1 || errors[0].Node != "n2" || errors[0].Text != "no serving certificate" {
		t.Errorf("the errors are %v", errors)
	}
	if !strings.Contains(cause.Next[0].Command, "get csr") {
		t.Errorf("the steps are %v", cause.Next)
	}
}

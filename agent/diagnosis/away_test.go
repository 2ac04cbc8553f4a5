package diagnosis_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// verdict has the severity and text of each cause, and the number of its effects.
func verdict(s *diagnosis.Status) string {
	var all []string
	for _, c := range s.Causes {
		all = append(all, fmt.Sprintf("%s: %s (%d)", c.Severity, c.Text, len(c.Effects)))
	}
	return strings.Join(all, "; ")
}

// n2 leaves at minute 10. No agent can ask the API server.
func TestNodeThatLeavesIsMissed(t *testing.T) {
	const hasLeft, shutDown = "n2 has left (1)", "critical: n2 was shut down and has not come back (1)"
	for name, tc := range map[string]struct {
		problem string
		want    [3]string // after one, two and ten minutes
	}{
		"its API server is silent":          {"10m5s n1,n3,n4 critical apiserver 10.0.0.2:6443 form=hangs", [3]string{"warning: " + hasLeft, shutDown, shutDown}},
		"its API server refuses":            {"10m5s n1,n3,n4 critical apiserver 10.0.0.2:6443 form=" + string(fault.NotRunning), [3]string{"warning: " + hasLeft, "critical: " + hasLeft, "critical: x (0)"}},
		"a pod on it is silent":             {"10m5s n1 critical dns 10.244.2.3:53 blames=any@n2", [3]string{"warning: " + hasLeft, "critical: " + hasLeft, "critical: x (0)"}},
		"its API server failed long before": {"5m n1,n3,n4 critical apiserver 10.0.0.2:6443 form=hangs", [3]string{"critical: x (0)", "critical: x (0)", "critical: x (0)"}},
	} {
		t.Run(name, func(t *testing.T) {
			engine := prepared.Fresh()
			at := func(minute int, lines string) *diagnosis.Status {
				s := parseExample(t, lines)
				s.Time = atMinute(minute)
				s.Nodes[1].Addresses = []string{"10.0.0.2"}
				if minute > 10 {
					s.Nodes = slices.Delete(s.Nodes, 1, 2)
				}
				engine.Diagnose(s)
				return s
			}
			at(10, "")
			for i, minute := range []int{11, 12, 20} {
				if got := verdict(at(minute, tc.problem)); got != tc.want[i] {
					t.Errorf("minute %d: %q, want %q", minute, got, tc.want[i])
				}
			}
			if got := verdict(at(21, "")); got != "" {
				t.Errorf("without effects: %q", got)
			}
		})
	}
}

func TestFailedNodes(t *testing.T) {
	s := parseExample(t, `
		10m n3 down
		20m n1 unknown host-network n3 blames=agent@n3
		10m10s n1 critical dns 10.244.2.3:53 blames=any@n2
		10m10s n4 critical apiserver 10.0.0.2:6443 form=hangs`)
	s.Nodes = slices.Delete(s.Nodes, 1, 2)
	s.FailedNodes = []health.FailedNode{
		{Node: "n2", Address: "10.0.0.2", Form: fault.ShutDown, Since: atMinute(10)},
		{Node: "n3", Form: fault.KubeletStopped, Since: atMinute(20)},
		{Node: "n4", Form: fault.KubeletStopped, Since: atMinute(20)}, // it is back
	}
	const want = "critical: n2 was shut down and has not come back (2); critical: n3 is up, but its kubelet does not run (0)"
	for range 2 { // the second time as a saved incident
		prepared.Fresh().Diagnose(s)
		if got := verdict(s); got != want || len(s.Nodes) != 9 || len(s.Unexplained) > 0 {
			t.Fatalf("%q, %d nodes, unexplained: %+v", got, len(s.Nodes), s.Unexplained)
		}
	}
	if c := s.Causes[1]; c.Next[0].Command != "journalctl --no-pager -u kubelet -n 50" || s.Time.Sub(c.Since) != 10*time.Minute {
		t.Errorf("since %v, steps: %+v", c.Since, c.Next)
	}
}

// The agent of a node that has rebooted has not seen it go.
func TestOwnBootExplainsWhatOthersHaveMissed(t *testing.T) {
	for self, want := range map[string]string{"n2": "warning: n2 is starting up (1)", "n1": "critical: x (0)"} {
		s := parseExample(t, `
			29m50s n2 away
			29m n1 critical dns 10.244.2.3:53 blames=any@n2`)
		s.Node = self
		s.Away[0].Maintenance = string(check.Starting)
		if prepared.Fresh().Diagnose(s); verdict(s) != want {
			t.Errorf("on %s: %q, want %q", self, verdict(s), want)
		}
	}
}

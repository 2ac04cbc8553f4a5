package faults

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// withoutFaults has a cluster in which nothing happens, and one in which operators do their usual work.
func (c *cluster) withoutFaults() []fault {
	idle := fault{Name: "healthy", Injected: "nothing, for " + text.Duration(*healthyDuration), Hold: *healthyDuration}
	return []fault{idle, drain(), c.usualLife(*routineDuration)}
}

// drain takes a node out of service and puts it back. Only busy processors explain a finding meanwhile.
func drain() fault {
	known := &explanations{}
	return fault{
		Name:         "node-drained",
		Injected:     "node-1 is drained for maintenance, and then used again",
		Inject:       script{explainBusyTimes(known, typed("cp-1", "drain node-1; sleep 60; kubectl uncordon node-1; sleep 15"))},
		Heal:         script{typed("cp-1", "kubectl uncordon node-1")}, // in case the drain has failed
		explanations: known,
	}
}

// recoveryTimeout is how long the cluster may take to recover from the previous
// fault. It includes a smoke test, which runs every minute, and two minutes later if another node has to take over.
const recoveryTimeout = 4 * time.Minute

// awaitHealthy returns when nothing is wrong with the cluster. It fails the test
// if that takes too long: a fault in an unhealthy cluster measures nothing.
func (c *cluster) awaitHealthy(t *testing.T, f fault) {
	t.Helper()
	strict := f.Inject == nil
	ctx, cancel := context.WithTimeout(t.Context(), recoveryTimeout)
	defer cancel()
	try.Must(t, try.Every(time.Second).Wait(ctx, "a healthy cluster before "+f.Name, func(context.Context) error {
		_, status, err := c.queryAnswer(t.Context(), "cp-1")
		if err != nil {
			return fmt.Errorf("the agent of cp-1 does not answer: %w", err)
		}
		complaints := unhealthy(status, strict)
		if missing := len(c.Nodes) - len(status.Nodes); missing > 0 {
			complaints = append(complaints, fmt.Sprintf("%d of %d agents do not run", missing, len(c.Nodes)))
		}
		if !c.smokeDisturbed.IsZero() && !hasPassedSmokeTest(status, c.smokeDisturbed) {
			complaints = append(complaints, "no smoke test has succeeded since the previous fault")
		}
		if len(complaints) > 0 {
			return errors.New(strings.Join(complaints, "\n"))
		}
		return nil
	}))
	c.smokeDisturbed = time.Time{}
}

// hasPassedSmokeTest reports whether the latest smoke test began after a moment, and has succeeded. After an outage,
// all components answer for a while before pods start again.
func hasPassedSmokeTest(s *diagnosis.Status, after time.Time) bool {
	return s.Smoke != nil && s.Smoke.Status == health.OK && s.Smoke.AgeSeconds < s.Time.Sub(after).Seconds()
}

// unhealthy lists what is wrong with the cluster, and the nodes that are starting
// or shutting down. If strict, it also lists results that are not OK but need no
// attention, such as those that are unknown. Else pods may have restarted lately,
// which the agents report for a while.
func unhealthy(s *diagnosis.Status, strict bool) []string {
	var complaints []string
	for _, group := range groups(s) {
		if strict || group.Check != "pods" || group.Status != health.Warning {
			complaints = append(complaints, group.ID+": "+group.Text)
		}
	}
	for _, node := range s.Nodes {
		if node.Maintenance != "" {
			complaints = append(complaints, node.Node+" is "+node.Maintenance)
		}
	}
	if strict {
		for _, problem := range s.Problems {
			complaints = append(complaints, describe(problem))
		}
	}
	return complaints
}

// describe returns "NODE|CHECK|SUBJECT STATUS: REASON".
func describe(p diagnosis.Problem) string {
	return fmt.Sprintf("%s|%s|%s %s: %s", p.Node, p.Check, p.Subject, p.Status, p.Reason)
}

func TestUnhealthy(t *testing.T) {
	unknown := []diagnosis.Problem{{Node: "node-1", Result: health.Result{Check: "mtu", Subject: "node-2", Status: health.Unknown, Reason: "not measured yet"}}}
	for name, test := range map[string]struct {
		status diagnosis.Status
		strict bool
		want   []string
	}{
		"healthy": {status: diagnosis.Status{Nodes: []diagnosis.Node{{Node: "node-1"}}}, strict: true},
		"a cause": {
			status: diagnosis.Status{Causes: []diagnosis.Cause{{Group: diagnosis.Group{ID: "disk", Text: "disk / is full"}}}},
			want:   []string{"disk: disk / is full"},
		},
		"an unexplained problem": {
			status: diagnosis.Status{Unexplained: []diagnosis.Group{{ID: "smoke", Text: "the smoke test fails"}}},
			want:   []string{"smoke: the smoke test fails"},
		},
		"a node is starting": {
			status: diagnosis.Status{Nodes: []diagnosis.Node{{Node: "node-1", Maintenance: "starting"}}},
			want:   []string{"node-1 is starting"},
		},
		"an unknown result": {status: diagnosis.Status{Problems: unknown}},
		"an unknown result, if all must be OK": {
			status: diagnosis.Status{Problems: unknown}, strict: true,
			want: []string{"node-1|mtu|node-2 unknown: not measured yet"},
		},
	} {
		if got := unhealthy(&test.status, test.strict); !slices.Equal(got, test.want) {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

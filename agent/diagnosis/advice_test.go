package diagnosis_test

import (
	"strings"
	"testing"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/collectors"
	"github.com/grapevine-mesh/grapevine/internal/distro"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// k3sCluster has the servers s1 to s3, of which s1 leads etcd, and the worker w1. Each problem began four minutes ago.
func k3sCluster(problems ...diagnosis.Problem) diagnosis.Status {
	s := diagnosis.Status{Time: atMinute(5), Etcd: &diagnosis.Etcd{Members: 3, Reachable: 3, Leader: true}}
	for _, name := range []string{"s1", "s2", "s3", "w1"} {
		isServer := name != "w1"
		s.Nodes = append(s.Nodes, diagnosis.Node{Node: name, Up: true, Installation: distro.Installation{Installer: "k3s", Server: isServer}})
		if isServer {
			s.Etcd.Voters = append(s.Etcd.Voters, diagnosis.EtcdVoter{Node: name, ID: "a" + name[1:], IsLeader: name == "s1"})
		}
	}
	for _, p := range problems {
		p.Status = health.Critical
		p.Since = atMinute(1)
		s.Problems = append(s.Problems, p)
	}
	return s
}

func causeAndSteps(t *testing.T, s diagnosis.Status) (cause diagnosis.Cause, steps string) {
	t.Helper()
	diagnosis.New(collectors.Faults()).Diagnose(&s)
	if len(s.Causes) != 1 {
		t.Fatalf("the causes are %+v", s.Causes)
	}
	for _, step := range s.Causes[0].Next {
		steps += step.Text + " " + step.Command + "\n"
	}
	return s.Causes[0], steps
}

func TestStepsKnowWhoLeadsEtcd(t *testing.T) {
	slowDisk := func(node string) diagnosis.Problem {
		return diagnosis.Problem{Node: node, Result: health.Result{Check: "disk", Fault: fault.EtcdDisk, Subject: "/var"}}
	}
	_, steps := causeAndSteps(t, k3sCluster(slowDisk("s1"), slowDisk("s2")))
	if !strings.Contains(steps, "\nOn s1: Make the member on s3 the etcd leader.") || !strings.HasSuffix(steps, "etcdctl move-leader a3\n") {
		t.Errorf("for the leader:\n%s", steps)
	}
	if _, steps := causeAndSteps(t, k3sCluster(slowDisk("s2"))); strings.Contains(steps, "leader") {
		t.Errorf("for a follower:\n%s", steps)
	}
}

func TestStepsKnowWhoHasAMember(t *testing.T) {
	for name, tc := range map[string]struct {
		down, members []string
		avoid         string
		resets        bool
	}{
		"a worker":    {down: []string{"w1"}},
		"a server":    {down: []string{"s3"}, members: []string{"s3"}, avoid: "etcd lacks the member on s3."},
		"two servers": {down: []string{"s2", "s3"}, members: []string{"s2", "s3"}, avoid: "etcd lacks the member on s2 and s3.", resets: true},
	} {
		s := k3sCluster()
		s.Partition.Down = tc.down
		s.Etcd.Lost = tc.members
		s.Etcd.Reachable -= len(tc.members)
		s.Etcd.Leader = s.Etcd.Reachable > 1
		cause, steps := causeAndSteps(t, s)
		avoid, _, _ := strings.Cut(cause.Avoid, " Do not")
		if avoid != tc.avoid || strings.Contains(steps, "--cluster-reset") != tc.resets {
			t.Errorf("%s: %s\n%s", name, cause.Avoid, steps)
		}
	}
}

func TestNoDeeperCauseIsOnlySaidWithoutAReason(t *testing.T) {
	stopped := health.Result{Check: "kubelet", Subject: "healthz", Form: fault.NotRunning}
	withError := stopped
	withError.Log = &health.LogLine{Source: "k3s-agent.service", Text: "unknown flag: --max-pod"}
	for _, tc := range []struct {
		result    health.Result
		why, step string
	}{
		{stopped, "No deeper cause is known.", "On w1: Start the kubelet."},
		{withError, "", "On w1: Fix the error above."},
		{health.Result{Check: "system", Subject: "forwarding", Form: fault.Forwarding}, "", "On w1: Let the kernel forward"},
	} {
		cause, steps := causeAndSteps(t, k3sCluster(diagnosis.Problem{Node: "w1", Result: tc.result}))
		if cause.Why != tc.why || !strings.HasPrefix(steps, tc.step) {
			t.Errorf("%s: %q\n%s", tc.result.Form, cause.Why, steps)
		}
	}
}

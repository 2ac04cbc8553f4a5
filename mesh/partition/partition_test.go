package partition

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

const lease = 17 * time.Second

func TestEvaluate(t *testing.T) {
	now := time.Date(2026, 12, 1, 3, 0, 0, 0, time.UTC)
	ago := func(d time.Duration) time.Time { return now.Add(-d) }
	// seen returns a member that this node has known for long.
	seen := func(name string, silence time.Duration, probes Probes) Member {
		return Member{Name: name, FirstHeard: ago(48 * time.Hour), LastSeen: ago(silence), Lease: lease, Probes: probes}
	}
	up := seen("up", 0, Probes{})
	threeFailures := Probes{Failures: 3}
	refused := Probes{Failures: 3, Refused: true}

	for _, test := range []struct {
		name    string
		members []Member
		want    clusterview.Partition
	}{
		{
			name: "there are no other nodes",
			want: clusterview.Partition{Reached: []string{"self"}},
		},
		{
			name:    "probes fail, but no frame is late",
			members: []Member{up, seen("a", lease/2, threeFailures)},
			want:    clusterview.Partition{Reached: []string{"a", "self", "up"}},
		},
		{
			name:    "a frame is late, and three probes have failed",
			members: []Member{up, seen("a", lease/2+1, threeFailures)},
			want:    clusterview.Partition{Reached: []string{"self", "up"}, Down: []string{"a"}},
		},
		{
			name:    "a frame is late, and two probes have failed",
			members: []Member{up, seen("a", lease, Probes{Failures: 2})},
			want:    clusterview.Partition{Reached: []string{"a", "self", "up"}},
		},
		{
			name: "a frame is late, and the gossip reports a failure",
			members: []Member{
				up,
				{Name: "a", LastSeen: ago(lease), Lease: lease, GossipFailed: true},
			},
			want: clusterview.Partition{Reached: []string{"self", "up"}, Down: []string{"a"}},
		},
		{
			name:    "the lease has expired",
			members: []Member{up, seen("a", lease+1, Probes{})},
			want:    clusterview.Partition{Reached: []string{"self", "up"}, Down: []string{"a"}},
		},
		{
			name:    "no frames arrive, but the node has just answered a probe",
			members: []Member{up, seen("a", time.Minute, Probes{LastAnswer: ago(10*time.Second - 1), Failures: 3})},
			want:    clusterview.Partition{Reached: []string{"a", "self", "up"}},
		},
		{
			name:    "no frames arrive, and the last answer is too old",
			members: []Member{up, seen("a", time.Minute, Probes{LastAnswer: ago(10 * time.Second), Failures: 3})},
			want:    clusterview.Partition{Reached: []string{"self", "up"}, Down: []string{"a"}},
		},
		{
			name: "new members have 15 seconds for their first frame",
			members: []Member{
				up,
				{Name: "new", FirstHeard: ago(15 * time.Second)},
				{Name: "silent", FirstHeard: ago(15*time.Second + 1)},
			},
			want: clusterview.Partition{Reached: []string{"new", "self", "up"}, Down: []string{"silent"}},
		},
		{
			name:    "nodes are lost more than 15 seconds apart",
			members: []Member{up, seen("a", time.Minute, Probes{}), seen("b", 75*time.Second+1, Probes{})},
			want:    clusterview.Partition{Reached: []string{"self", "up"}, Down: []string{"a", "b"}},
		},
		{
			name:    "nodes are lost within 15 seconds",
			members: []Member{up, seen("b", 75*time.Second, Probes{}), seen("a", time.Minute, Probes{}), seen("dead", time.Hour, Probes{})},
			want: clusterview.Partition{
				Reached:   []string{"self", "up"},
				OtherSide: []string{"a", "b"},
				Down:      []string{"dead"},
				Since:     ago(time.Minute),
			},
		},
		{
			name: "nodes that were down before this one started are not a partition",
			members: []Member{
				up,
				{Name: "a", FirstHeard: ago(time.Minute), LastSeen: ago(30 * time.Hour), Lease: lease},
				{Name: "b", FirstHeard: ago(time.Minute), LastSeen: ago(time.Hour), Lease: lease},
			},
			want: clusterview.Partition{Reached: []string{"self", "up"}, Down: []string{"a", "b"}},
		},
		{
			name:    "agents that are killed together are not a partition",
			members: []Member{up, seen("a", time.Minute, refused), seen("b", time.Minute, refused)},
			want:    clusterview.Partition{Reached: []string{"self", "up"}, Down: []string{"a", "b"}},
		},
		{
			name: "nodes in maintenance are not a partition",
			members: []Member{
				up,
				{Name: "a", LastSeen: ago(time.Minute), Lease: lease, InMaintenance: true},
				{Name: "b", LastSeen: ago(time.Minute), Lease: lease, InMaintenance: true},
			},
			want: clusterview.Partition{Reached: []string{"self", "up"}, Down: []string{"a", "b"}},
		},
		{
			name:    "this node is cut off from all others",
			members: []Member{seen("a", 20*time.Second, Probes{}), seen("b", 2*time.Minute, Probes{})},
			want: clusterview.Partition{
				Reached:   []string{"self"},
				OtherSide: []string{"a", "b"},
				Since:     ago(20 * time.Second),
			},
		},
		{
			name:    "of two nodes, the other one is down",
			members: []Member{seen("a", time.Minute, Probes{})},
			want:    clusterview.Partition{Reached: []string{"self"}, Down: []string{"a"}},
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			if diff := cmp.Diff(test.want, Evaluate("self", test.members, now)); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
			slices.Reverse(test.members)
			if diff := cmp.Diff(test.want, Evaluate("self", test.members, now)); diff != "" {
				t.Errorf("members in reverse order (-want +got):\n%s", diff)
			}
		})
	}
}

func TestResult(t *testing.T) {
	for _, test := range []struct {
		name      string
		partition clusterview.Partition
		status    health.Status
		reason    string
		reached   float64
		known     float64
	}{
		{
			name:   "the agent has just started",
			status: health.Unknown,
			reason: "this node has only begun to look for others",
		},
		{
			name:      "all nodes are reached",
			partition: clusterview.Partition{Reached: []string{"a", "b"}},
			status:    health.OK,
			reached:   2,
			known:     2,
		},
		{
			name:      "a node is down",
			partition: clusterview.Partition{Reached: []string{"a", "b"}, Down: []string{"c"}},
			status:    health.OK,
			reason:    "not reached, one by one: c",
			reached:   2,
			known:     3,
		},
		{
			name:      "many nodes are down",
			partition: clusterview.Partition{Reached: []string{"self"}, Down: strings.Split("abcdefghi", "")},
			status:    health.OK,
			reason:    "not reached, one by one: a, b, c, d, e, f, g and 2 more",
			reached:   1,
			known:     10,
		},
		{
			name:      "the cluster is partitioned",
			partition: clusterview.Partition{Reached: []string{"a", "b"}, OtherSide: []string{"c"}, Down: []string{"d"}},
			status:    health.Critical,
			reason:    "the cluster is partitioned: 2 of 4 nodes on this side (a and b), 1 on the other (c)",
			reached:   2,
			known:     4,
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			want := health.Result{
				Subject:  "partition",
				Status:   test.status,
				Reason:   test.reason,
				Evidence: health.Evidence{Value: test.reached, Threshold: test.known, Unit: "nodes"},
			}
			if diff := cmp.Diff(want, Result(test.partition), cmpopts.IgnoreFields(want, "Summary", "Details")); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

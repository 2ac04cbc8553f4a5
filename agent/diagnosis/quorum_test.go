package diagnosis_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

// withoutServers returns what a worker sees when the last of three servers are lost, and the member of the first does not respond.
func withoutServers(lost int, state fault.ServiceState) clusterview.View {
	view := clusterview.View{Self: "w1", Time: atMinute(1)}
	voters := []health.EtcdID{1, 2, 3}
	for i, id := range voters {
		n := clusterview.Node{Name: fmt.Sprint("s", id), Up: i < len(voters)-lost, OK: 1}
		member := health.EtcdState{Name: n.Name, Local: true, ID: id, Voters: voters, Responds: i > 0, HasLeader: !n.Up}
		n.Last = &health.Snapshot{Facts: health.Facts{{Name: health.EtcdStateFact, Subject: "127.0.0.1:2379", Value: member.Value()}}}
		if n.Up {
			n.Snapshot = n.Last
			view.Partition.Reached = append(view.Partition.Reached, n.Name)
		} else {
			n.Age = time.Minute
			view.Partition.Down = append(view.Partition.Down, n.Name)
		}
		view.Nodes = append(view.Nodes, n)
	}
	for i := range 7 {
		worker := clusterview.Node{Name: fmt.Sprint("w", i+1), Up: true, OK: 1, Snapshot: &health.Snapshot{}}
		view.Nodes = append(view.Nodes, worker)
		view.Partition.Reached = append(view.Partition.Reached, worker.Name)
	}
	view.Nodes[0].Snapshot.Results = []health.Result{{
		Check: "etcd", Subject: "127.0.0.1:2379", Status: health.Critical, Form: fault.Hangs, Summary: "x", Since: atMinute(0),
		Names: fault.Names{fault.ServiceBlank: "k3s", fault.ServiceStateBlank: string(state)},
	}}
	return view
}

func TestMemberWaitsForLostServers(t *testing.T) {
	for name, c := range map[string]struct {
		lost  int
		state fault.ServiceState
		want  string
	}{
		"it waits":               {2, fault.ServiceStarting, "silent s2 s3 (lost-quorum s1 (etcd s1))"},
		"it has exited":          {2, fault.ServiceFails, "silent s2 s3 (lost-quorum s1 (etcd s1))"},
		"it was stopped":         {2, fault.ServiceStopped, "silent s2 s3, lost-quorum s1 (etcd s1)"},
		"it would have a quorum": {1, fault.ServiceFails, "silent s3, lost-quorum s1 (etcd s1)"},
	} {
		s := diagnosis.Observe(withoutServers(c.lost, c.state))
		if got := outline(prepared.Fresh(), &s); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestLostQuorumSaysTheSameOnce(t *testing.T) {
	view := withoutServers(0, "")
	for i := range 2 {
		member := health.EtcdState{Name: view.Nodes[i].Name, Local: true, ID: health.EtcdID(i + 1), Voters: []health.EtcdID{1, 2, 3}}
		view.Nodes[i].Snapshot.Facts[0].Value = member.Value()
		view.Nodes[i].Snapshot.Results = []health.Result{{
			Check: "etcd", Subject: "127.0.0.1:2379", Status: health.Critical, Summary: "etcd does not respond", Since: atMinute(0),
		}}
	}
	s := diagnosis.Observe(view)
	prepared.Fresh().Diagnose(&s)
	if want := "on s1 and s2, etcd does not respond"; len(s.Causes) != 1 || s.Causes[0].Details != want {
		t.Errorf("got %+v, want the details %q", s.Causes, want)
	}
}

func TestSidesHaveOnlyMembersThatWereSeen(t *testing.T) {
	const here = "etcd: 1 of 3 members, no quorum"
	view := withoutServers(2, fault.ServiceStarting)
	view.Partition.OtherSide, view.Partition.Down = view.Partition.Down, nil
	if p := diagnosis.Observe(view).Partition; p.EtcdHere != here || p.EtcdThere != "etcd: 2 of 3 members when last seen" {
		t.Errorf("%+v", p)
	}
	view.Nodes[1].Last, view.Nodes[2].Last = nil, nil
	if p := diagnosis.Observe(view).Partition; p.EtcdHere != here || p.EtcdThere != "" {
		t.Errorf("without their reports: %+v", p)
	}
}

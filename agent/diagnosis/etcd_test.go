package diagnosis_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/collectors"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

func TestEachClusterOfEtcdHasItsQuorum(t *testing.T) {
	view := clusterview.View{Self: "n1", Time: atMinute(1)}
	voters := []health.EtcdID{1, 2, 3}
	for _, id := range voters {
		name := fmt.Sprint("n", id)
		objects := health.EtcdState{Name: name, Cluster: 7, ID: id, Voters: voters, Responds: true, HasLeader: true, Leader: 1}
		events := health.EtcdState{Name: name, Cluster: 8, ID: id, Voters: voters, Responds: id == 1, Purpose: health.EventsEtcd}
		snapshot := &health.Snapshot{Facts: health.Facts{
			{Name: health.EtcdStateFact, Subject: "127.0.0.1:2379", Value: objects.Value()},
			{Name: health.EtcdStateFact, Subject: "127.0.0.1:2383", Value: events.Value()},
		}}
		if !events.Responds {
			snapshot.Results = []health.Result{{
				Check: "etcd", Subject: "127.0.0.1:2383", Status: health.Critical, Summary: "down", Since: atMinute(0),
				Names: fault.Names{fault.EtcdPurposeBlank: "events"},
			}}
		}
		view.Nodes = append(view.Nodes, clusterview.Node{Name: name, Up: true, Snapshot: snapshot})
	}
	s := diagnosis.Observe(view)
	diagnosis.New(collectors.Faults()).Diagnose(&s)
	if len(s.Causes) != 1 || !strings.Contains(s.Causes[0].Text, "etcd for events has lost its quorum: 1 of 3") || s.Etcd.Reachable != 3 {
		t.Errorf("the main cluster is %+v, and the causes are %+v", s.Etcd, s.Causes)
	}
}

func TestLearnerIsPromotedOnAnotherNode(t *testing.T) {
	s := parseExample(t, "0s n3 warning etcd-learner member form=not-promoted")
	s.Problems[0].Names = fault.Names{fault.MemberBlank: "8e9e"}
	s.Etcd = &diagnosis.Etcd{Members: 2, Reachable: 2, Leader: true, Nodes: []string{"n1", "n2"}}
	diagnosis.New(collectors.Faults()).Diagnose(s)
	if step := s.Causes[0].Next[0]; !strings.HasPrefix(step.Text, "On n1:") || !strings.HasSuffix(step.Command, "etcdctl member promote 8e9e") {
		t.Errorf("%+v", step)
	}

	s.Nodes[0].Installation.Installer = "talos"
	diagnosis.New(collectors.Faults()).Diagnose(s)
	if steps := s.Causes[0].Next; len(steps) == 0 || !strings.HasPrefix(steps[0].Command, "talosctl") {
		t.Errorf("on Talos: %+v", steps)
	}
}

// A learner and a member of a separate cluster respond, and are reported only after a delay.
func TestMemberThatServesNoClient(t *testing.T) {
	expectOutlines(t, map[string]outlined{
		"the other members still list it": {`
			0s n1 warning etcd-quorum members blames=etcd@n3
			1m n3 critical etcd-split member form=separate-cluster`,
			"etcd-split n3 (etcd-quorum n1)"},
		"its API server blames etcd": {`
			0s n3 critical apiserver n3:6443 form=lost-etcd blames=etcd
			0s n3 critical scheduler healthz
			5m n3 warning etcd-learner member form=not-promoted`,
			"etcd-learner n3 (apiserver n3 (scheduler n3))"},
		"another API server does not use it": {`
			0s n3 warning etcd-learner member form=not-promoted
			1m n1 critical apiserver n1:6443 form=not-running`,
			"apiserver n1, etcd-learner n3"},
	})
}

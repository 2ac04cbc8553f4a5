package diagnosis_test

import (
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/collectors"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

// A node has the status of what is wrong on it, and not of what it finds wrong on another one.
func TestStatusOfNodes(t *testing.T) {
	about := func(node string, status health.Status, reason string) diagnosis.Problem {
		return diagnosis.Problem{Result: health.Result{Check: "host-network", Subject: node, Fault: fault.HostNetwork, Status: status, Reason: reason, Since: time.Now().Add(-5 * time.Minute)}}
	}
	for name, tc := range map[string]struct {
		silent  string // this node is down
		problem diagnosis.Problem
		want    string // the status of each node
	}{
		"one node is down": {
			"c", about("c", health.Unknown, "node network to c cannot be tested: it does not respond"),
			"a ok, b ok, c unknown, d ok, e ok, ",
		},
		"one node answers nobody": {
			"", about("c", health.Critical, "node network to c carries no packets: no response from 10.0.0.3, port 7998"),
			"a ok, b ok, c critical, d ok, e ok, ",
		},
		"each node has a problem of its own": {
			"", diagnosis.Problem{Result: health.Result{Check: "clock", Subject: "kernel", Status: health.Unknown, Reason: "the clock cannot be read", Since: time.Now().Add(-5 * time.Minute)}},
			"a unknown, b unknown, c ok, d unknown, e unknown, ",
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := diagnosis.Status{Time: time.Now()}
			for _, node := range []string{"a", "b", "c", "d", "e"} {
				n := diagnosis.Node{Node: node, Up: node != tc.silent, Member: clusterview.Alive, AgeSeconds: new(1.0), Status: health.Unknown}
				if !n.Up {
					n.Reason = "no data for 5 min"
					n.AgeSeconds = new(300.0)
					n.Member = clusterview.Failed
				}
				n.Checks = map[string]health.Status{tc.problem.Check: tc.problem.Status}
				if node != "c" {
					p := tc.problem
					p.Node = node
					s.Problems = append(s.Problems, p)
				}
				s.Nodes = append(s.Nodes, n)
			}
			diagnosis.New(collectors.Faults()).Diagnose(&s)
			got := ""
			for _, n := range s.Nodes {
				got += n.Node + " " + n.Status.String() + ", "
			}
			if got != tc.want {
				t.Errorf("got %s want %s", got, tc.want)
			}
			if status := s.Nodes[0].Checks[tc.problem.Check]; tc.silent != "" && status != health.OK {
				t.Errorf("the check is %v on a node that is ok", status)
			}
		})
	}
}

package diagnosis_test

import (
	"fmt"
	"strconv"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/collectors"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// An API server that hangs makes each node of a large cluster say several things.
func BenchmarkThousandNodes(b *testing.B) {
	s := diagnosis.Status{Time: time.Now()}
	for i := range 1000 {
		node := fmt.Sprintf("node-%d", i)
		s.Nodes = append(s.Nodes, diagnosis.Node{Node: node, Up: true})
		add := func(check, subject string, status health.Status, reason string, blames ...fault.Suspect) {
			s.Problems = append(s.Problems, diagnosis.Problem{Node: node, Result: health.Result{Check: check, Subject: subject, Status: status, Reason: reason, Blames: blames, Since: s.Time}})
		}
		for _, address := range []string{"10.0.0.11:6443", "10.0.0.12:6443", "10.0.0.13:6443"} {
			add("apiserver", address, health.Critical, "API server "+address+" does not answer: no answer within 3.6 s: connected, but the request was not answered")
		}
		add("kubelet", "lease", health.Unknown, "lease of node "+node+" is not known: the API server does not answer: no answer within 3.6 s", fault.Suspect{Fault: fault.APIServer})
		add("kubelet", "node", health.Unknown, "node "+node+" is not known: the API server does not answer: no answer within 3.6 s", fault.Suspect{Fault: fault.APIServer})
		add("service", "10.96.0.1:443", health.Unknown, "the API's Service at 10.96.0.1:443 cannot be reached, and neither can the API server itself, 10.0.0.11:6443: it does not answer", fault.Suspect{Fault: fault.APIServer})
		add("dns", "10.96.0.10:53", health.Warning, "DNS server 10.96.0.10:53 (cluster DNS) does not resolve the outside name example.com: no answer within 5 s")
		add("host-network", fmt.Sprintf("node-%d", (i+1)%1000), health.Warning, fmt.Sprintf("%s to node-%d over the host network: the round trip takes 0.2 s", node, (i+1)%1000))
	}
	engine := diagnosis.New(collectors.Faults())
	b.ReportAllocs()
	for b.Loop() {
		engine.Diagnose(&s)
	}
}

// Each node has a slow disk with a mount point of its own, so each is a cause.
func BenchmarkManyCauses(b *testing.B) {
	for _, causes := range []int{500, 5000} {
		b.Run(strconv.Itoa(causes), func(b *testing.B) {
			s := diagnosis.Status{Time: time.Now()}
			for i := range causes {
				node := fmt.Sprintf("node-%d", i)
				s.Nodes = append(s.Nodes, diagnosis.Node{Node: node, Up: true})
				s.Problems = append(s.Problems, diagnosis.Problem{Node: node, Result: health.Result{Check: "disk", Subject: "/mnt/" + node, Status: health.Critical, Summary: "it is slow", Since: s.Time}})
			}
			engine := diagnosis.New(collectors.Faults())
			b.ReportAllocs()
			for b.Loop() {
				engine.Diagnose(&s)
			}
		})
	}
}

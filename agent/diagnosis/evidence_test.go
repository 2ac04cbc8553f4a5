package diagnosis_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/collectors"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

func onlyCause(t *testing.T, s *diagnosis.Status) *diagnosis.Cause {
	t.Helper()
	diagnosis.New(collectors.Faults()).Diagnose(s)
	if len(s.Causes) != 1 {
		t.Fatalf("causes: %+v", s.Causes)
	}
	return &s.Causes[0]
}

func expectEvidence(t *testing.T, c *diagnosis.Cause, want ...string) {
	t.Helper()
	var got []string
	for _, e := range c.Evidence() {
		got = append(got, e.String())
	}
	if !slices.Equal(got, want) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func TestErrorsOfSeveralNodes(t *testing.T) {
	for name, test := range map[string]struct {
		lines []string // of n1, n2, and so on
		want  []string
	}{
		"different errors": {
			[]string{"unknown flag", "Error: swap is on", "unknown flag", ""},
			[]string{"Error: unknown flag (in log on n1 and n3)", "Error: swap is on (in log on n2)"},
		},
		"own name and address": {
			[]string{"n1 cannot bind 10.0.0.1:10250", "n2 cannot bind 10.0.0.2:10250"},
			[]string{"Error: n1 cannot bind 10.0.0.1:10250 (in log on n1 and n2)"},
		},
		"own name in a URL": {
			[]string{"Get /nodes?name%3Dn1: refused", "Get /nodes?name%3Dn2: refused"},
			[]string{"Error: Get /nodes?name%3Dn1: refused (in log on n1 and n2)"},
		},
		"the address of one of them": {
			[]string{"dial 10.0.0.1:6443", "dial 10.0.0.1:6443", "dial 10.0.0.13:6443"},
			[]string{"Error: dial 10.0.0.1:6443 (in log on n1 and n2)", "Error: dial 10.0.0.13:6443 (in log on n3)"},
		},
		"IDs and times": {
			[]string{
				"dns-5d78c9869d-x7k2p 0123456789abc from :41234 at 2026-05-01T12:00:01Z after 1.5s",
				"dns-5d78c9869d-bb9zq fedcba9876543 from :50001 at 2026-05-01T12:03:11Z after 20ms",
			},
			[]string{"Error: dns-5d78c9869d-x7k2p 0123456789abc from :41234 at 2026-05-01T12:00:01Z after 1.5s (in log on n1 and n2)"},
		},
		"other numbers": {
			[]string{"yaml: line 4", "yaml: line 17"},
			[]string{"Error: yaml: line 4 (in log on n1)", "Error: yaml: line 17 (in log on n2)"},
		},
		"more than three": {
			[]string{"a", "b", "c", "d", "a", "e"},
			[]string{"Error: a (in log on n1 and n5)", "Error: b (in log on n2)", "Error: c (in log on n3)", "Error: more on n4 and n6; see grapevine status n4"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			var example string
			for i := range test.lines {
				example += fmt.Sprintf("20m n%d critical kubelet healthz form=not-running\n", i+1)
			}
			s := parseExample(t, example)
			for i, line := range test.lines {
				s.Nodes[i].Addresses = []string{fmt.Sprint("10.0.0.", i+1)}
				if line != "" {
					s.Problems[i].Log = &health.LogLine{Source: "log", Text: line}
				}
			}
			expectEvidence(t, onlyCause(t, s), test.want...)
		})
	}
}

func TestErrorOfANodeThatOnlyCannotReachTheFaultyOne(t *testing.T) {
	for name, subject := range map[string]string{"through a proxy": "127.0.0.1:6444", "directly": "10.0.0.1:6443"} {
		t.Run(name, func(t *testing.T) {
			s := parseExample(t, "20m n1 critical apiserver 10.0.0.1:6443 form=not-running\n20m n2 critical apiserver "+subject+" form=hangs")
			s.Nodes[0].Addresses = []string{"10.0.0.1"}
			s.Nodes[0].Installation.Server = true
			s.Problems[1].Log = &health.LogLine{Source: "log", Text: "proxy error"}
			expectEvidence(t, onlyCause(t, s))
		})
	}
}

func TestHeadlineNamesTheService(t *testing.T) {
	const refused = "kubelet does not answer: connection refused"
	type node struct {
		installer, service string
		isServer           bool
		state              fault.ServiceState
	}
	for name, test := range map[string]struct {
		nodes []node
		want  string
	}{
		"kubeadm":            {[]node{{installer: "kubeadm"}}, refused},
		"kubeadm, stopped":   {[]node{{"kubeadm", "kubelet", false, fault.ServiceStopped}}, "kubelet is stopped: connection refused"},
		"state is not known": {[]node{{installer: "rke2"}}, "the kubelet of rke2-agent does not answer: connection refused"},
		"k0s":                {[]node{{"k0s", "k0sworker", false, fault.ServiceFails}}, "k0sworker has failed: " + refused},
		"it waits":           {[]node{{"k3s", "k3s-agent", false, fault.ServiceStarting}}, "k3s-agent does not finish starting: " + refused},
		"server and agent": {
			[]node{{"k3s", "k3s", true, fault.ServiceStopped}, {"k3s", "k3s-agent", false, fault.ServiceStopped}},
			"k3s is stopped, and k3s-agent is stopped: " + refused,
		},
		"states differ": {
			[]node{{"k3s", "k3s-agent", false, fault.ServiceStopped}, {"k3s", "k3s-agent", false, fault.ServiceStarting}},
			"the kubelet of k3s-agent does not answer: connection refused",
		},
		"only one is stopped": {[]node{{"kubeadm", "kubelet", false, fault.ServiceStopped}, {installer: "kubeadm"}}, refused},
	} {
		t.Run(name, func(t *testing.T) {
			var example string
			for i := range test.nodes {
				example += fmt.Sprintf("20m n%d critical kubelet healthz form=not-running\n", i+1)
			}
			s := parseExample(t, example)
			for i, n := range test.nodes {
				s.Nodes[i].Installation.Installer = n.installer
				s.Nodes[i].Installation.Server = n.isServer
				s.Problems[i].Describe("kubelet does not answer", "connection refused")
				s.Problems[i].Names = fault.Names{fault.ServiceBlank: n.service, fault.ServiceStateBlank: string(n.state)}
			}
			c := onlyCause(t, s)
			if c.Headline() != test.want {
				t.Errorf("the headline is %q", c.Headline())
			}
			if c.ID != "kubelet" || c.Summary != "The kubelet is unhealthy" {
				t.Errorf("the alert is %s, %s", c.ID, c.Summary)
			}
		})
	}
}

func TestDetailsDoNotRepeatTheError(t *testing.T) {
	const end = `OCI runtime create failed: exec: "runc": executable file not found in $PATH: unknown`
	g := diagnosis.Group{Details: "creating a sandbox: failed to create containerd task: " + end}
	for line, want := range map[string]string{"RunPodSandbox failed: " + end: "", "RunPodSandbox failed": g.Details} {
		g.Log = &diagnosis.LastError{LogLine: health.LogLine{Text: line}}
		if got := g.LongDetails(); got != want {
			t.Errorf("beside %q: got %q, want %q", line, got, want)
		}
	}
}

package diagnosis_test

import (
	"testing"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/collectors"
	"github.com/grapevine-mesh/grapevine/internal/fault"
)

func TestCauseNamesOnlyUsersThatExplainIt(t *testing.T) {
	const etcdDisk = "0s n1 critical etcd-disk /var/lib/etcd"
	for _, c := range []struct {
		line  string
		names fault.Names
		short fault.Resource
		want  string
	}{
		{"0s n1 down", nil, fault.Memory, "it is down or cut off; largest users of memory on n1: backup.service"},
		{"0s n1 down", nil, fault.Processors, "it is down or cut off"},
		{etcdDisk, fault.Names{fault.DevicesBlank: "dm-0 sda"}, "disk sda", "largest users of disk sda on n1: backup.service"},
		{etcdDisk, fault.Names{fault.DevicesBlank: "dm-0 sda"}, "disk sdb", ""},
		{etcdDisk, nil, fault.DiskIO, ""},
		{"0s n1 critical system pids", fault.Names{fault.ResourceBlank: "process IDs"}, fault.ProcessIDs, "largest users of process IDs on n1: backup.service"},
		{"0s n1 critical system pids", fault.Names{fault.ResourceBlank: "process IDs"}, fault.Memory, ""},
		{"0s n1 critical system inotify", nil, fault.Memory, ""},
		{"0s n1 critical kubelet healthz form=hangs", nil, fault.Processors, "largest users of CPU on n1: backup.service"},
		{"0s n1 critical kubelet healthz form=hangs", nil, fault.ProcessIDs, ""},
		{"0s n1 critical kubelet healthz form=not-running", nil, fault.Memory, ""},
		{"0s n2 critical kubelet healthz form=hangs", nil, fault.Memory, ""},
	} {
		s := parseExample(t, c.line)
		s.Nodes[0].TopUsers = map[fault.Resource]string{c.short: "backup.service"}
		for i := range s.Problems {
			s.Problems[i].Names = c.names
		}
		diagnosis.New(collectors.Faults()).Diagnose(s)
		if got := s.Causes[0].Details; got != c.want {
			t.Errorf("%s, short of %s: got %q, want %q", c.line, c.short, got, c.want)
		}
	}
}

func TestNoUsersBesideANodeThatIsAway(t *testing.T) {
	s := parseExample(t, "0s n1 away\n10s n2 critical host-network n1")
	s.Nodes[0].TopUsers = map[fault.Resource]string{fault.Memory: "backup.service"}
	s.Away[0].TopUsers = s.Nodes[0].TopUsers
	diagnosis.New(collectors.Faults()).Diagnose(s)
	if got := s.Causes[0]; got.Text != "n1 is shutting down" || got.Details != "" {
		t.Errorf("got %q with %q", got.Text, got.Details)
	}
}

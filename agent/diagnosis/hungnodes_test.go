package diagnosis_test

import (
	"testing"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/collectors"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

func TestHungNodeOrOnlyItsAgent(t *testing.T) {
	const agentHangs = `
		10m n2 down
		10m n1 unknown host-network n2 blames=agent@n2
		`
	for name, c := range map[string]struct{ line, want string }{
		"nothing else fails":           {"", "agent n2"},
		"its DNS server, too":          {"10m10s n1 critical dns 10.244.2.3:53 blames=any@n2", "silent n2 (dns n1)"},
		"its API server, too":          {"10m10s n1 critical apiserver n2:6443 form=hangs", "silent n2 (apiserver n1)"},
		"its etcd member, too":         {"10m10s n1 warning etcd-quorum members blames=etcd@n2", "silent n2 (etcd-quorum n1)"},
		"its API server is slow":       {"10m10s n1 warning apiserver n2:6443", "agent n2, ? apiserver n1"},
		"its DNS server failed before": {"5m n1 critical dns 10.244.2.3:53 blames=any@n2", "dns n1, agent n2"},
		"its DNS server fails later":   {"20m n1 critical dns 10.244.2.3:53 blames=any@n2", "dns n1, agent n2"},
		"a DNS server elsewhere":       {"10m10s n1 critical dns 10.244.3.3:53 blames=any@n3", "dns n1, agent n2"},
	} {
		t.Run(name, func(t *testing.T) {
			if got := outline(diagnosis.New(collectors.Faults()), parseExample(t, agentHangs+c.line)); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

// The cause stays the same when Kubernetes has taken the DNS server of the node out of its Service.
func TestHungNodeOrOnlyItsKubelet(t *testing.T) {
	for name, c := range map[string]struct {
		form   fault.Form
		minute int
		want   string
	}{
		"both stop together":       {fault.KubeletSilent, 10, "critical: n2 does not respond (0)"},
		"the kubelet stops later":  {fault.KubeletSilent, 20, "critical: n2 is up, but its kubelet does not report (0)"},
		"the kubelet does not run": {fault.KubeletStopped, 10, "critical: n2 is up, but its kubelet does not run (0)"},
	} {
		s := parseExample(t, `
			10m n2 down
			10m n1 unknown host-network n2 blames=agent@n2`)
		s.FailedNodes = []health.FailedNode{{Node: "n2", Form: c.form, Since: atMinute(c.minute)}}
		if prepared.Fresh().Diagnose(s); verdict(s) != c.want {
			t.Errorf("%s: %q, want %q", name, verdict(s), c.want)
		}
	}
}

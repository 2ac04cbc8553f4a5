package advice

import (
	"slices"
	"testing"

	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

func TestStepsFollowTheReason(t *testing.T) {
	exit := &health.LogLine{Fatal: true}
	for name, c := range map[string]struct {
		cause    Cause
		commands []string
	}{
		"no line":          {Cause{Fault: fault.KubeletKind}, []string{"systemctl restart kubelet", "journalctl --no-pager -u kubelet -n 50"}},
		"the log was read": {Cause{Fault: fault.KubeletKind, Log: &health.LogLine{}}, []string{"systemctl restart kubelet", ""}},
		"repair first":     {Cause{Fault: fault.KubeletKind, Log: exit}, []string{"", "systemctl restart kubelet"}},
		"a setting is filled in": {
			Cause{Fault: fault.SystemKind, Form: fault.BridgeUnfiltered, Names: fault.Names{fault.SysctlBlank: "net.a-b"}},
			[]string{
				"modprobe br_netfilter; sysctl -w net.a-b=1",
				"echo br_netfilter >/etc/modules-load.d/br_netfilter.conf; echo net.a-b=1 >/etc/sysctl.d/99-bridge.conf",
			},
		},
		"a name is quoted": {
			Cause{Fault: fault.SystemKind, Form: fault.FailedService, Log: exit, Names: fault.Names{fault.UnitBlank: "a; {node}"}},
			[]string{"", "systemctl reset-failed 'a; {node}'; systemctl restart 'a; {node}'"},
		},
	} {
		steps, _ := For(&c.cause)
		if !slices.EqualFunc(steps, c.commands, func(s Step, command string) bool { return s.Command == command }) {
			t.Errorf("%s: %q", name, steps)
		}
	}
}

package schedule

import (
	"testing"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

func TestNetworkPodIsNamed(t *testing.T) {
	const flannel = "kube-flannel_kube-flannel-ds-x7k2p_1"
	for name, c := range map[string]struct {
		pods []string
		form fault.Form
		want string
	}{
		"one pod":                  {[]string{flannel, "kube-system_kube-proxy-b4k2p_2"}, fault.NoPluginState, "kube-flannel/kube-flannel-ds-x7k2p"},
		"it was just replaced":     {[]string{flannel, "kube-flannel_kube-flannel-ds-b4k2p_2"}, fault.NoPluginState, "/"},
		"an application":           {[]string{"shop_cilium-x7k2p_1"}, fault.NoPluginState, "/"},
		"steps that do not use it": {[]string{flannel}, fault.PodsRefused, "/"},
	} {
		files := map[string]string{}
		for _, pod := range c.pods {
			files["/var/log/pods/"+pod+"/c/0.log"] = ""
		}
		job := &Job{Check: check.Check{Faults: []*fault.Kind{fault.PodStartKind}}}
		verdicts := []check.Verdict{{Result: health.Result{Status: health.Critical, Form: c.form}}}
		job.addNetworkPod(verdicts, checktest.Node(t, files))
		if names := verdicts[0].Names; names[fault.NamespaceBlank]+"/"+names[fault.PodBlank] != c.want {
			t.Errorf("%s: got %v, want %s", name, names, c.want)
		}
	}
}

package system

import (
	"testing"

	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

func TestBridge(t *testing.T) {
	const (
		setting     = "proc/sys/net/bridge/bridge-nf-call-iptables"
		port        = "sys/class/net/cni0/brif/veth1/port_no"
		ownSwitch   = "sys/class/net/cni0/bridge/nf_call_iptables"
		proxyConfig = "root/var/lib/kubelet/pods/1/volumes/kubernetes.io~configmap/kube-proxy/config.conf"
	)
	for name, c := range map[string]struct {
		changes map[string]string
		status  health.Status
		words   string
	}{
		"turned off": {map[string]string{setting: "0\n", ownSwitch: "0\n", proxyConfig: "iptables:\n  masqueradeAll: false\n"}, health.Critical,
			"node test has Services that fail for pods on the same node: net.bridge.bridge-nf-call-iptables is 0"},
		"no module":   {map[string]string{setting: "", ownSwitch: "1\n"}, health.Critical, "br_netfilter is not loaded"},
		"kube-router": {map[string]string{setting: "0\n", port: "", "sys/class/net/kube-bridge/brif/veth1/port_no": "0x1"}, health.Critical, "is 0"},
		"IPv6": {map[string]string{
			runtimeSetting:                                 "clusterDNS: ['fd00::a']\n",
			"proc/sys/net/ipv6/conf/all/forwarding":        "1\n",
			"proc/sys/net/bridge/bridge-nf-call-ip6tables": "0\n",
		}, health.Critical, "bridge-nf-call-ip6tables is 0"},
		"not readable":           {map[string]string{setting: "many\n"}, health.Unknown, "does not show whether its bridge uses the firewall"},
		"pods without a bridge":  {map[string]string{setting: "", port: "", ownSwitch: "0\n"}, health.OK, ""},
		"on for this bridge":     {map[string]string{setting: "0\n", ownSwitch: "1\n"}, health.OK, ""},
		"Cilium on top of it":    {map[string]string{setting: "", "sys/class/net/cilium_host/mtu": "1500"}, health.OK, ""},
		"kube-proxy masquerades": {map[string]string{setting: "", proxyConfig: "iptables:\n  masqueradeAll: true\n"}, health.OK, ""},
	} {
		t.Run(name, func(t *testing.T) {
			v := checktest.Start(t, Check.Settings(), newNode(t, c.changes)).Run(t).Expect("forwarding", c.status, c.words)
			hasSteps := v.Form == fault.BridgeUnfiltered && v.Names[fault.SysctlBlank] != ""
			if hasSteps != (c.status == health.Critical) {
				t.Errorf("form %q, names %v", v.Form, v.Names)
			}
		})
	}
}

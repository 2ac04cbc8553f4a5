package lasterror

import (
	"os"
	"strings"
	"testing"

	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/test/try"
)

func TestOnlyPodsOfTheNetworkPluginAreRead(t *testing.T) {
	host, err := os.Hostname()
	try.Must(t, err)
	for pod, want := range map[string]string{
		"kube-system_anetd-krj2z":                          "here",
		"openshift-sdn_sdn-q6tl2":                          "here",
		"kube-system_kube-router-" + strings.ToLower(host): "here",
		"kube-system_netdata-x7k2p":                        "",
		"shop_cilium-x7k2p":                                "",
	} {
		t.Run(pod, func(t *testing.T) {
			files := newNode(t, map[string]string{podLogs + "/" + pod + "_0a/c/0.log": logged("panic: here", 1)})
			expect(t, Find(t.Context(), files, fault.OverlayKind, problem(fault.NotRunning)), want)
		})
	}
}

func TestLogFileOfAnAddonNeedsItsPod(t *testing.T) {
	contents := map[string]string{"/var/log/aws-routed-eni/ipamd.log": "panic: here\n"}
	expect(t, Find(t.Context(), newNode(t, contents), fault.OverlayKind, problem(fault.NotRunning)), "")
	contents[podLogs+"/kube-system_aws-node-x7k2p_0a/aws-node/0.log"] = logged("Checking for IPAM connectivity", 1)
	expect(t, Find(t.Context(), newNode(t, contents), fault.OverlayKind, problem(fault.NotRunning)), "here")
}

func TestPodOfAToolDoesNotHideAService(t *testing.T) {
	files := newNode(t, map[string]string{
		podLogs + "/kube-system_kube-scheduler-exporter-x7k2p_0a/exporter/0.log": logged("panic: of the exporter", 1),
		"/var/log/kube-scheduler.log":                                            "panic: of the scheduler\n",
	})
	expect(t, Find(t.Context(), files, fault.SchedulerKind, problem(fault.NotRunning)), "of the scheduler")
}

package change

import (
	"slices"
	"testing"

	"github.com/grapevine-mesh/grapevine/internal/fault"
)

func TestWhatAChangeIsPartOf(t *testing.T) {
	for subject, want := range map[string][]fault.Thing{
		"sysctl net.ipv4.ip_forward":                               {fault.Sysctls},
		"addresses network interfaces":                             {fault.Addresses},
		"taints taints":                                            {fault.Taints},
		"resolver-file /etc/hosts":                                 {fault.ResolverFiles},
		"installer-file /etc/k3s/config.yaml":                      {fault.InstallerFiles},
		"kubelet-file /etc/default/kubelet":                        {fault.KubeletSetup},
		"setting kubelet cgroupDriver":                             {fault.KubeletSetup},
		"runtime-file /etc/crio/crio.conf":                         {fault.RuntimeSetup},
		"runtime-file /k3s/agent/etc/containerd/config.toml.tmpl":  {fault.RuntimeSetup},
		"runtime-file /k3s/agent/etc/containerd/config.toml":       nil,
		"version runtime":                                          {fault.RuntimeSetup},
		"version docker":                                           {fault.RuntimeSetup},
		"network-file /opt/cni/bin":                                {fault.NetworkPluginSetup},
		"image cilium/cilium-agent":                                {fault.NetworkPluginSetup},
		"image coredns/coredns":                                    {fault.DNSSetup},
		"image kube-proxy":                                         {fault.ServiceProxySetup},
		"program-file /etc/haproxy/haproxy.cfg":                    {fault.APIServerSetup},
		"manifest /etcd.yaml.bak":                                  {fault.EtcdSetup},
		"manifest /backup.yaml":                                    {fault.OtherManifests},
		"manifest /scheduler.yaml":                                 {fault.OtherManifests},
		"credential /sa.key":                                       {fault.APIServerSetup, fault.ControllerManagerSetup},
		"credential /scheduler.conf":                               {fault.SchedulerSetup},
		"credential /controller-manager.conf":                      {fault.ControllerManagerSetup},
		"credential /pki/etcd/peer.crt":                            {fault.EtcdSetup},
		"credential /tls/etcd/client.crt":                          {fault.APIServerSetup},
		"credential /apiserver-kubelet-client.crt":                 {fault.APIServerSetup},
		"credential /agent/client-kubelet.crt":                     {fault.KubeletSetup},
		"credential /admin.conf":                                   nil,
		"resolver-file /etc/resolv.conf":                           {fault.ResolverFiles, fault.DNSSetup},
		"configmap kube-flannel/kube-flannel-ds/cfg/net-conf.json": {fault.NetworkPluginSetup},
		"image netdata":                                            {fault.SetupOf(fault.Nothing)},
	} {
		var got []fault.Thing
		for _, effect := range ParseKey(subject).Effects() {
			got = append(got, effect.Thing)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", subject, got, want)
		}
	}
}

func TestReachOfAChange(t *testing.T) {
	const pod = "kube-system/reporter-x7k2p"
	for subject, want := range map[string]struct {
		title                   string
		affectsCluster, isOfPod bool
	}{
		"image reporter/sidecar":      {"image of reporter/sidecar", false, true},
		"image report":                {"image of report", false, false},
		"manifest /reporter.yaml":     {"/reporter.yaml", true, true},
		"credential /reporter.crt":    {"/reporter.crt", false, false},
		"credential /pki/ca.crt":      {"/pki/ca.crt", true, false},
		"taints taints":               {"taints", true, false},
		"kubelet-file /apiserver.env": {"/apiserver.env", false, false},
	} {
		k := ParseKey(subject)
		if k.Title() != want.title || k.AffectsCluster() != want.affectsCluster || k.IsOfPod(pod, "n1") != want.isOfPod {
			t.Errorf("%s: got %q, %v and %v, want %+v", subject, k.Title(), k.AffectsCluster(), k.IsOfPod(pod, "n1"), want)
		}
	}
}

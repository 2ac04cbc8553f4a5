package schedule

import (
	"testing"

	"github.com/grapevine-mesh/grapevine/internal/distro"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

func TestServiceOfProblem(t *testing.T) {
	for name, c := range map[string]struct {
		installer string
		isServer  bool
		program   distro.Program
		subject   string
		form      fault.Form
		want      string
	}{
		"kubelet":                   {"kubeadm", false, distro.Kubelet, "healthz", fault.NotRunning, "kubelet"},
		"runtime":                   {"kubeadm", false, distro.Runtime, "socket", fault.NotRunning, "containerd"},
		"static pod":                {"kubeadm", true, distro.APIServer, "127.0.0.1:6443", fault.NotRunning, ""},
		"proxy in a pod":            {"kubeadm", false, distro.APIServer, "127.0.0.1:6443", fault.Proxy, ""},
		"kubelet of k3s":            {"k3s", false, distro.Kubelet, "healthz", fault.NotRunning, "k3s-agent"},
		"runtime of k3s":            {"k3s", true, distro.Runtime, "socket", fault.NotRunning, "k3s"},
		"etcd of k3s":               {"k3s", true, distro.Etcd, "127.0.0.1:2379", fault.Hangs, "k3s"},
		"proxy of k3s":              {"k3s", false, distro.APIServer, "127.0.0.1:6444", fault.Proxy, "k3s-agent"},
		"server behind the proxy":   {"k3s", false, distro.APIServer, "127.0.0.1:6444", fault.Hangs, ""},
		"server on another node":    {"k3s", true, distro.APIServer, "192.0.2.7:6443", fault.NotRunning, ""},
		"kubelet of RKE2":           {"rke2", true, distro.Kubelet, "healthz", fault.NotRunning, "rke2-server"},
		"static pod of RKE2 server": {"rke2", true, distro.Scheduler, "healthz", fault.NotRunning, ""},
	} {
		installation := distro.Installation{Installer: c.installer, Server: c.isServer}
		if got := serviceOf(installation, c.program, &health.Result{Subject: c.subject, Form: c.form}); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

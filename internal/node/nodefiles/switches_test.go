package nodefiles

import (
	"errors"
	"strings"
	"testing"

	"github.com/grapevine-mesh/grapevine/test/try"
)

func TestProgramsThatAreTurnedOff(t *testing.T) {
	const config, unit, data = "/etc/rancher/k3s/config.yaml", "/etc/systemd/system/k3s.service", "/var/lib/rancher/k3s/"
	worker := map[string]string{data + "agent/kubelet.kubeconfig": ""}
	server := merge(worker, map[string]string{
		data + "server/cred/scheduler.kubeconfig": "", data + "server/cred/controller.kubeconfig": "", data + "server/db/etcd/config": "",
	})
	for _, c := range []struct {
		files map[string]string
		off   string
	}{
		{map[string]string{config: "disable: [traefik]"}, ""},
		{map[string]string{config: "disable-agent: true"}, "kubelet"},
		{map[string]string{config + ".d/role.yml": "disable-etcd: yes"}, "etcd"},
		{map[string]string{config: "disable-agent: true", unit: "ExecStart=k3s server --disable-agent=false"}, ""},
		{map[string]string{unit: "ExecStart=k3s server '--disable-scheduler' --disable-controller-manager"}, "kube-scheduler kube-controller-manager"},
		{map[string]string{unit: "ExecStart=k3s server -c /k3s.yaml", "/k3s.yaml": `disable-agent: "true"`}, "kubelet"},
	} {
		node := newNode(t, merge(server, c.files))
		errs := map[string]error{"kubelet": node.HasKubelet()}
		_, errs["etcd"] = node.Etcd()
		_, errs["kube-scheduler"] = node.StaticPod("kube-scheduler")
		_, errs["kube-controller-manager"] = node.StaticPod("kube-controller-manager")
		for program, err := range errs {
			isOff := errors.Is(err, ErrTurnedOff)
			if isOff != strings.Contains(c.off, program) || isOff != (err != nil) {
				t.Errorf("%v: %s: %v", c.files, program, err)
			}
		}
	}
	// A worker may have the configuration file of the servers.
	try.Must(t, newNode(t, merge(worker, map[string]string{config: "disable-agent: true"})).HasKubelet())
}

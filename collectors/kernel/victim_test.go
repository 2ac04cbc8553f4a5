package kernel

import (
	"fmt"
	"testing"

	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/node/nodepods"
)

func TestOwnerDecidesWhatAKillBreaks(t *testing.T) {
	const (
		application = "11111111-1111-1111-1111-111111111111"
		manager     = "22222222-2222-2222-2222-222222222222"
		notListed   = "33333333-3333-3333-3333-333333333333"
	)
	var pods nodepods.Index
	pods.Replace(map[string]nodepods.Pod{
		application: {Breaks: []fault.Name{fault.Nothing}},
		manager:     {Breaks: []fault.Name{fault.ControllerManager}},
	})
	for _, c := range []struct {
		process, cgroup string
		want            fault.Name
	}{
		{"etcd", "/kubepods/pod" + application, fault.Nothing},
		{"etcd", "/kubepods/pod" + notListed, fault.Etcd},
		{"etcd", "/system.slice/etcd-main.service", fault.Etcd},
		{"kube-controller", "/kubepods/pod" + manager, fault.ControllerManager},
		{"kube-controller", "/kubepods/pod" + notListed, fault.Nothing},
		{"kube-controller", "/system.slice/kube-controller-manager.service", fault.ControllerManager},
		{"haproxy", "/kubepods/pod" + notListed, fault.Nothing},
		{"haproxy", "/system.slice/haproxy.service", fault.APIServer},
		{"java", "/system.slice/containerd.service", fault.Nothing},
	} {
		killed := victimOf(fmt.Sprintf("oom-kill:task_memcg=%s,task=%s,pid=1,uid=0", c.cgroup, c.process), &pods)
		if got := killed.breaks(c.process); len(got) != 1 || got[0] != c.want {
			t.Errorf("%s in %s breaks %v, want %s", c.process, c.cgroup, got, c.want)
		}
	}
}

package nodefiles

import "testing"

func TestServicesOfInstallationsAreTrusted(t *testing.T) {
	for _, test := range []struct {
		cgroup, program string
		want            bool
	}{
		{"/system.slice/k0scontroller.service", "kube-apiserver", true},
		{"/system.slice/k0scontroller.service", "etcd", false},
		{"/system.slice/k0sworker.service", "kube-apiserver", false},
		{"/podruntime/etcd", "etcd", true},
		{"/docker/etcd", "etcd", false},
	} {
		if _, got := ownerOf(test.cgroup, test.program); got != test.want {
			t.Errorf("%s in %s: %t", test.program, test.cgroup, got)
		}
	}
}

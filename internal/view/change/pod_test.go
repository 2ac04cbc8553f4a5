package change

import "testing"

func TestIsOfPod(t *testing.T) {
	image, manifest := Key{Image, "coredns"}, Key{Manifest, "/etc/kubernetes/manifests/etcd.yaml"}
	for _, test := range []struct {
		key  Key
		pod  string
		want bool
	}{
		{image, "coredns-5d78c9869d-x7k2p", true},
		{image, "coredns-autoscaler-5d78c9869d-x7k2p", false},
		{manifest, "etcd-cp-1", true},
		{manifest, "etcd-backup-cp-1", false},
		{Key{Version, "etcd"}, "etcd-cp-1", false},
	} {
		if got := test.key.IsOfPod("kube-system/"+test.pod, "cp-1"); got != test.want {
			t.Errorf("%v and %s: %t", test.key, test.pod, got)
		}
	}
}

package nodefiles

import (
	"fmt"
	"testing"
)

func TestVirtualAddresses(t *testing.T) {
	const configuration = `vrrp_instance api {
  unicast_peer { 10.0.0.2 }
  virtual_ipaddress {
    10.0.0.100/24 brd 10.0.0.255 dev eth0 # } a comment
    ! 10.0.0.101
    FD00::100
  }
  virtual_ipaddress_excluded { 10.0.0.102 }
}`
	keepalived := map[string]string{"/etc/keepalived/keepalived.conf": configuration}
	kubeVIP := map[string]string{"/var/log/pods/kube-system_kube-vip-ds-x7k2p_1/kube-vip/0.log": ""}
	runs := func(name string, variables ...string) map[string]string { return process(name, "0::/", nil, variables) }
	for name, test := range map[string]struct {
		files map[string]string
		want  string
	}{
		"keepalived":             {merge(keepalived, runs("keepalived")), "map[10.0.0.100:false 10.0.0.102:false fd00::100:false]"},
		"keepalived is stopped":  {keepalived, "map[]"},
		"kube-vip":               {merge(kubeVIP, runs("kube-vip", "cp_enable=true", "address=10.0.0.100")), "map[10.0.0.100:true]"},
		"kube-vip is stopped":    {kubeVIP, "map[]"},
		"kube-vip, for Services": {merge(kubeVIP, runs("kube-vip", "svc_enable=true", "address=10.0.0.100")), "map[]"},
	} {
		if got := fmt.Sprint(newNode(t, test.files).VirtualAddresses()); got != test.want {
			t.Errorf("%s: got %s, want %s", name, got, test.want)
		}
	}
}

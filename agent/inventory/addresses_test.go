package inventory

import (
	"net/netip"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
)

func TestFailoverIsNoChangeOfTheInterfaces(t *testing.T) {
	s := newState()
	scan := func(ofKeepalived []netip.Addr, addresses ...string) {
		d := device{name: "eth0", mtu: 1500}
		for _, address := range addresses {
			d.addresses = append(d.addresses, netip.MustParsePrefix(address))
		}
		found := items{}
		found.addAddresses([]device{d}, ofKeepalived, s.Items)
		s.update(found, nodefiles.Files{}, time.Now())
	}
	ofKeepalived := []netip.Addr{netip.MustParseAddr("10.0.0.100")}
	scan(nil, "10.0.0.1/24", "10.0.0.100/24") // as version 0.3.0 stores it
	scan(ofKeepalived, "10.0.0.1/24", "10.0.0.100/24")
	scan(ofKeepalived, "10.0.0.1/24")
	scan(ofKeepalived, "10.0.0.1/24", "10.0.0.100/24", "10.0.0.200/32")
	scan(ofKeepalived, "10.0.0.1/24", "10.9.0.1/32")
	if len(s.Changes) != 1 || s.Changes[0].What != "new address 10.9.0.1/32 on eth0" {
		t.Errorf("the changes are %+v", s.Changes)
	}
}

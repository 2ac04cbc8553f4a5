package inventory

import (
	"fmt"
	"net"
	"net/netip"
	"slices"

	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
	"github.com/grapevine-mesh/grapevine/internal/view/change"
)

// hostInterface matches the interfaces of the node itself. Those of pods and Services come and go.
var hostInterface = lazy.MustCompile(`^(eth|en[opsxPX]|em\d|bond|team|vlan|br\d|wl|wg|tailscale|ib)`)

// device is a network interface of the node itself.
type device struct {
	name      string
	mtu       int
	addresses []netip.Prefix
}

func readDevices() (devices []device, _ error) {
	interfaces, err := net.Interfaces()
	if err != nil {
		return nil, err
	}
	for _, candidate := range interfaces {
		if !hostInterface.MatchString(candidate.Name) {
			continue
		}
		addresses, err := candidate.Addrs()
		if err != nil {
			return nil, err
		}
		d := device{name: candidate.Name, mtu: candidate.MTU}
		for _, address := range addresses {
			if prefix, err := netip.ParsePrefix(address.String()); err == nil && prefix.Addr().IsGlobalUnicast() {
				d.addresses = append(d.addresses, prefix)
			}
		}
		devices = append(devices, d)
	}
	return devices, nil
}

// isVirtual reports whether an address may move to another node. Programs such as kube-vip add it without the length of
// its network.
func (d *device) isVirtual(address netip.Prefix, ofKeepalived []netip.Addr) bool {
	isItsNetwork := func(other netip.Prefix) bool { return !other.IsSingleIP() && other.Contains(address.Addr()) }
	isAdded := address.IsSingleIP() && slices.ContainsFunc(d.addresses, isItsNetwork)
	return isAdded || slices.Contains(ofKeepalived, address.Addr())
}

// addAddresses leaves out virtual addresses, because a failover is no change of the setup. It also removes them from
// known, where version 0.3.0 has stored them.
func (found items) addAddresses(devices []device, ofKeepalived []netip.Addr, known items) {
	settings := map[string]setting{}
	var virtual []string
	for _, d := range devices {
		if len(settings) > maxSettings {
			break
		}
		for _, address := range d.addresses {
			name := address.String() + " on " + d.name
			if address.Addr().Is6() { // temporary addresses change daily
				name = address.Masked().String() + " on " + d.name
			}
			if d.isVirtual(address, ofKeepalived) {
				virtual = append(virtual, name)
				continue
			}
			settings[name] = setting{Noun: "address"}
			mtu := fmt.Sprint(d.mtu)
			settings["MTU of "+d.name] = setting{Noun: "setting", Digest: mtu, Value: mtu}
		}
	}
	subject := change.Subject(change.Addresses, "network interfaces")
	found[subject] = item{Digest: digest(fmt.Sprint(settings)), Settings: settings}
	for _, name := range virtual {
		_, isAlsoOwn := settings[name]
		if _, isStored := known[subject].Settings[name]; isStored && !isAlsoOwn {
			before := known[subject]
			delete(before.Settings, name)
			before.Digest = digest(fmt.Sprint(before.Settings))
			known[subject] = before
		}
	}
}

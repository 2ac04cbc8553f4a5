package traffic

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
)

const (
	maxNetworks      = 4
	maxLinks         = 64
	maxLinkAddresses = 32

	// answersForAll stands for a hardware address in the fact VirtualLinks. Such a node answers ARP for addresses that it does
	// not hold, as with kube-proxy in IPVS mode without strictARP.
	answersForAll = "all"
)

// network is one that this node is on, and that has virtual addresses.
type network struct {
	prefix  netip.Prefix
	own     netip.Addr
	device  net.Interface
	targets []netip.Addr
}

// links is what this node knows of its own interfaces.
type links struct {
	networks []network
	// addresses is the fact VirtualLinks: the node's own address in each of the networks, and the virtual ones that it has.
	addresses map[string][]string
}

// readLinks takes the path of /proc.
func readLinks(proc string, targets []netip.Addr) (links, error) {
	devices, devicesErr := netlink.LinkList()
	addresses, addressesErr := netlink.AddrList(nil, netlink.FAMILY_ALL)
	if err := errors.Join(devicesErr, addressesErr); err != nil && !errors.Is(err, netlink.ErrDumpInterrupted) {
		return links{}, fmt.Errorf("reading the network interfaces: %w", err)
	}
	prefixes := map[int][]netip.Prefix{} // by the index of the device
	for _, a := range addresses {
		address, _ := netip.AddrFromSlice(a.IP)
		bits, _ := a.Mask.Size()
		if address.IsGlobalUnicast() {
			prefixes[a.LinkIndex] = append(prefixes[a.LinkIndex], netip.PrefixFrom(address.Unmap(), bits))
		}
	}
	l := links{addresses: map[string][]string{}}
	hasHiddenTarget := false
	for _, device := range devices {
		d := device.Attrs()
		if len(d.HardwareAddr) == 6 && d.RawFlags&(unix.IFF_NOARP|unix.IFF_LOOPBACK) == 0 {
			l.add(device, prefixes[d.Index], targets)
			continue
		}
		isTarget := func(p netip.Prefix) bool { return p.Addr().Is4() && slices.Contains(targets, p.Addr()) }
		hasHiddenTarget = hasHiddenTarget || slices.ContainsFunc(prefixes[d.Index], isTarget)
	}
	for _, n := range l.networks {
		answersForHidden := hasHiddenTarget && !isSet(proc, n.device.Name, "arp_ignore", "1", "2", "8")
		if answersForHidden || isSet(proc, n.device.Name, "proxy_arp", "1") {
			l.addresses[answersForAll] = nil
		}
	}
	return l, nil
}

// add takes an Ethernet device. One without addresses may answer, too: a port of a bond, or any that MetalLB listens on.
func (l *links) add(device netlink.Link, prefixes []netip.Prefix, targets []netip.Addr) {
	d := device.Attrs()
	leadsToPod := device.Type() == "veth" && len(prefixes) == 0
	isOverLimit := len(l.addresses) >= maxLinks && len(prefixes) == 0
	if leadsToPod || isOverLimit {
		return
	}
	var own, held []string
	for _, p := range prefixes {
		if slices.Contains(targets, p.Addr()) {
			held = append(held, p.Addr().String())
			continue
		}
		isKnown := slices.ContainsFunc(l.networks, func(n network) bool { return n.prefix.Overlaps(p) })
		inside := slices.DeleteFunc(slices.Clone(targets), func(a netip.Addr) bool { return !p.Contains(a) })
		if isKnown || len(inside) == 0 || len(l.networks) == maxNetworks {
			continue
		}
		own = append(own, p.Addr().String())
		l.networks = append(l.networks, network{
			prefix: p.Masked(), own: p.Addr(), targets: inside,
			device: net.Interface{Index: d.Index, MTU: d.MTU, Name: d.Name, HardwareAddr: d.HardwareAddr, Flags: d.Flags},
		})
	}
	mac := d.HardwareAddr.String()
	l.addresses[mac] = slices.Concat(l.addresses[mac], own, held[:min(len(held), maxLinkAddresses)])
}

// isSet reports whether a setting of IPv4 has one of the values, for a device or for all.
func isSet(proc, device, setting string, values ...string) bool {
	return slices.ContainsFunc([]string{"all", device}, func(name string) bool {
		content, _ := nodefiles.ReadKernelFile(filepath.Join(proc, "sys/net/ipv4/conf", name, setting))
		return slices.Contains(values, strings.TrimSpace(string(content)))
	})
}

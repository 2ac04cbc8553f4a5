package netpath

import (
	"fmt"
	"net"
	"net/netip"

	"github.com/google/nftables"
	"github.com/vishvananda/netlink"

	"github.com/grapevine-mesh/grapevine/internal/fault"
)

// FromNode inspects a flow between an address of this node and another node, in both directions.
func (i *Inspector) FromNode(f Flow) *Obstacle {
	way, err := findRoute(f.outgoing("", ""))
	if err != nil {
		return explainRouteError(err, f.Remote)
	}
	if !f.Local.IsValid() {
		f.Local = way.source
	}
	p := f.outgoing("", way.name())
	if obstacle := i.firewall.findDrop(*nftables.ChainHookOutput, p); obstacle != nil {
		return obstacle
	}
	return i.firewall.findDrop(*nftables.ChainHookInput, p.reversed())
}

// OverPodNetwork inspects the route and the tunnel between the addresses that two nodes have in the pod network.
// host is the other node's own address.
func (i *Inspector) OverPodNetwork(f Flow, host netip.Addr) *Obstacle {
	device, _ := findInterface(f.Local)
	if device == nil {
		return Unassigned(f.Local)
	}
	if device.Attrs().Flags&net.FlagUp == 0 {
		return newObstacle(fault.NoRoute, "the interface %s is down", device.Attrs().Name)
	}
	way, err := findRoute(f.outgoing("", ""))
	if err != nil {
		return explainRouteError(err, f.Remote)
	}
	if usesDefaultRoute(f) && needsOwnRoute(device, host) {
		return newObstacle(fault.NoRoute, "there is no route to %s, only the default route", f.Remote)
	}
	if tunnel, isVXLAN := way.link.(*netlink.Vxlan); isVXLAN {
		if obstacle := i.FromNode(Flow{Remote: host, Protocol: UDP, Port: uint16(tunnel.Port)}); obstacle != nil {
			obstacle.Text += fmt.Sprintf(" (tunnel %s, UDP port %d)", way.name(), tunnel.Port)
			return obstacle
		}
	}
	return nil
}

// needsOwnRoute reports whether the pods of another node need a route of their own. Without a tunnel, a router between
// the nodes may know them.
func needsOwnRoute(device netlink.Link, host netip.Addr) bool {
	if device.Type() != "bridge" {
		return true
	}
	way, err := findRoute(packet{to: host})
	return err == nil && !way.gateway.IsValid()
}

// Unassigned returns an obstacle if an address that a program of this node listens on is on no interface.
func Unassigned(addr netip.Addr) *Obstacle {
	if !addr.IsGlobalUnicast() {
		return nil
	}
	if device, err := findInterface(addr); err == nil && device == nil {
		return newObstacle("", "the address %s is on no interface", addr)
	}
	return nil
}

// findInterface returns nil and no error if no interface has the address.
func findInterface(addr netip.Addr) (netlink.Link, error) {
	assigned, err := netlink.AddrList(nil, netlink.FAMILY_ALL)
	for _, a := range assigned {
		if addrOf(a.IP) == addr {
			return netlink.LinkByIndex(a.LinkIndex)
		}
	}
	return nil, err
}

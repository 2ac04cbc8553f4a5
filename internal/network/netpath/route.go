package netpath

import (
	"errors"
	"net"
	"net/netip"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/grapevine-mesh/grapevine/internal/fault"
)

// route is where the kernel would send a packet.
type route struct {
	link    netlink.Link
	gateway netip.Addr // zero if the destination is on the link
	source  netip.Addr
}

func (r route) name() string { return r.link.Attrs().Name }

// findRoute asks as "ip route get" does, so routing rules apply and the size of the tables does not matter.
func findRoute(p packet) (route, error) {
	routes, err := netlink.RouteGetWithOptions(p.to.AsSlice(), &netlink.RouteGetOptions{SrcAddr: p.from.AsSlice(), Iif: p.in})
	if err != nil {
		return route{}, err
	}
	if len(routes) == 0 {
		return route{}, errors.New("the kernel has returned no route")
	}
	link, err := netlink.LinkByIndex(routes[0].LinkIndex)
	return route{link: link, gateway: addrOf(routes[0].Gw), source: addrOf(routes[0].Src)}, err
}

func explainRouteError(err error, to netip.Addr) *Obstacle {
	switch {
	case errors.Is(err, unix.ENETUNREACH), errors.Is(err, unix.EHOSTUNREACH):
		return newObstacle(fault.NoRoute, "there is no route to %s", to)
	case errors.Is(err, unix.EINVAL), errors.Is(err, unix.EACCES): // the types blackhole and prohibit
		return newObstacle(fault.Blackhole, "a route or routing rule discards packets to %s", to)
	}
	return nil
}

func usesDefaultRoute(f Flow) bool {
	routes, err := netlink.RouteGetWithOptions(f.Remote.AsSlice(), &netlink.RouteGetOptions{SrcAddr: f.Local.AsSlice(), FIBMatch: true})
	if err != nil || len(routes) == 0 {
		return false
	}
	return routes[0].Dst == nil || routes[0].Dst.IP.IsUnspecified()
}

// SameRoute reports whether packets to two addresses leave this node through the same interface and gateway.
func SameRoute(a, b netip.Addr) bool {
	first, firstErr := findRoute(packet{to: a})
	second, secondErr := findRoute(packet{to: b})
	if firstErr != nil || secondErr != nil {
		return false
	}
	return a.Is4() == b.Is4() && first.name() == second.name() && first.gateway == second.gateway
}

func addrOf(ip net.IP) netip.Addr {
	addr, _ := netip.AddrFromSlice(ip)
	return addr.Unmap()
}

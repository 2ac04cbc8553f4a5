package hostaddr

import (
	"net"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

func hasLocalRoute(ip net.IP) bool {
	routes, _ := netlink.RouteGet(ip) // it fails if there is no route
	return len(routes) > 0 && routes[0].Type == unix.RTN_LOCAL
}

// Package hostaddr says whether an address leads to this host. An address is a host with or without a port.
// No name is resolved, and nothing is sent.
package hostaddr

import (
	"net"
	"net/netip"
	"strings"
)

// Host returns an address without its port and brackets.
func Host(address string) string {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return strings.Trim(address, "[]") // it has no port
	}
	return host
}

// IsLoopback reports whether an address is localhost or a loopback address, which no other host can reach.
func IsLoopback(address string) bool {
	host := Host(address)
	ip, _ := netip.ParseAddr(host)
	return host == "localhost" || ip.IsLoopback()
}

// IsOwn reports whether the kernel delivers packets for an address to this host. It asks for one route, because a list
// of all addresses takes long: with IPVS, a node has one for each Service.
func IsOwn(address string) bool {
	if IsLoopback(address) {
		return true
	}
	ip := net.ParseIP(Host(address))
	if ip == nil || ip.IsUnspecified() {
		return false
	}
	return hasLocalRoute(ip)
}

//go:build !linux

package hostaddr

import "net"

// hasLocalRoute is false, because this host is no node.
func hasLocalRoute(net.IP) bool { return false }

package overlay

import (
	"fmt"
	"net"
	"net/netip"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/addon"
)

// Addresses returns this node's own addresses in the pod network, at most one of each
// family. s are the settings of the check.
func Addresses(s check.Settings) []netip.Addr {
	own, ok := s.(*settings)
	if !ok {
		return nil
	}
	addrs, _ := own.readAddresses() // the check reports the error
	return addrs
}

func (s *settings) readAddresses() ([]netip.Addr, error) {
	if s.Address != "" {
		addr, err := netip.ParseAddr(s.Address)
		return []netip.Addr{addr}, err
	}
	socket, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("opening a socket to find network interfaces: %w", err)
	}
	defer unix.Close(socket)
	var found []netip.Addr
	for _, name := range s.interfaceNames() {
		index := interfaceIndex(socket, name)
		if index == 0 {
			continue
		}
		addrs, err := (&net.Interface{Index: index, Name: name}).Addrs()
		if err != nil {
			return nil, fmt.Errorf("reading the addresses of %s: %w", name, err)
		}
		for _, a := range addrs {
			prefix, err := netip.ParsePrefix(a.String())
			addr := prefix.Addr()
			if err != nil || !addr.IsGlobalUnicast() {
				continue
			}
			hasFamily := slices.ContainsFunc(found, func(f netip.Addr) bool { return f.Is4() == addr.Is4() })
			if !hasFamily {
				found = append(found, addr)
			}
		}
	}
	return found, nil
}

// interfaceIndex returns the index of a network interface, or 0 if there is none. Package net would list the
// interfaces of all pods for that.
func interfaceIndex(socket int, name string) int {
	request, err := unix.NewIfreq(name)
	if err != nil || unix.IoctlIfreq(socket, unix.SIOCGIFINDEX, request) != nil {
		return 0
	}
	return int(request.Uint32())
}

// interfaceNames returns the interfaces that may have an address in the pod network, best first.
func (s *settings) interfaceNames() []string {
	if s.Interface != "" {
		return []string{s.Interface}
	}
	return addon.Collect(func(a *addon.Addon) []string { return a.Interfaces })
}

package netpath

import (
	"net/netip"
	"os"
	"slices"
	"strings"

	"github.com/google/nftables"

	"github.com/grapevine-mesh/grapevine/internal/addon"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/network/neighbours"
)

// BetweenPods inspects how this node forwards a flow between one of its pods and a pod of another node, in both
// directions.
func (i *Inspector) BetweenPods(f Flow) *Obstacle {
	if obstacle := i.forAllPods(f, inspectRoutes); obstacle != nil {
		return obstacle
	}
	pod := f
	return i.forAllPods(f, func(f Flow, device string) *Obstacle {
		way, err := findRoute(pod.outgoing(device, "")) // an unused address may have no route
		if err != nil {
			return nil
		}
		p := f.outgoing(device, way.name())
		if obstacle := i.firewall.findDrop(*nftables.ChainHookForward, p); obstacle != nil {
			return obstacle
		}
		return i.firewall.findDrop(*nftables.ChainHookForward, p.reversed())
	})
}

func inspectRoutes(f Flow, device string) *Obstacle {
	way, err := findRoute(f.outgoing(device, ""))
	if err != nil {
		return explainRouteError(err, f.Remote)
	}
	_, err = findRoute(f.outgoing(device, way.name()).reversed())
	return explainRouteError(err, f.Local)
}

// ToService inspects how this node forwards packets from one of its pods to a Service, whichever endpoint it chooses.
// port is that of the endpoints.
func (i *Inspector) ToService(pod netip.Addr, protocol Protocol, port uint16) *Obstacle {
	return i.forAllPods(Flow{Local: pod, Protocol: protocol, Port: port}, func(f Flow, device string) *Obstacle {
		if obstacle := i.firewall.findDrop(*nftables.ChainHookForward, f.outgoing(device, "")); obstacle != nil {
			return obstacle
		}
		return findUnfilteredBridge(pod)
	})
}

// forAllPods returns an obstacle only if it also stops an address that no pod has. Network policies select pods, so
// such an obstacle is not a policy.
func (i *Inspector) forAllPods(f Flow, inspect func(f Flow, device string) *Obstacle) *Obstacle {
	way, err := findRoute(packet{to: f.Local})
	if err != nil || !way.isForwardedByKernel() {
		return nil
	}
	if obstacle := findDisabledForwarding(f.Local, way.name()); obstacle != nil {
		return obstacle
	}
	obstacle := inspect(f, way.name())
	if obstacle == nil {
		return nil
	}
	f.Local = unusedAddress(f.Local, neighbours.LocalPods(i.Files))
	if inspect(f, way.name()) == nil {
		return nil
	}
	return obstacle
}

// isForwardedByKernel reports whether routes and firewall apply to the pod at the end of the route. Cilium and Open
// vSwitch bypass them.
func (r route) isForwardedByKernel() bool {
	isPlainDevice := r.link.Type() == "bridge" || r.link.Type() == "veth"
	bypassing := addon.Collect(func(a *addon.Addon) []string { return a.BypassPrefixes })
	return isPlainDevice && !r.gateway.IsValid() && !hasAnyPrefix(r.name(), bypassing...)
}

// unusedAddress returns the last free address in the block of 64 that has the pod. Nodes seldom get smaller blocks.
func unusedAddress(pod netip.Addr, used []netip.Addr) netip.Addr {
	bytes := pod.AsSlice()
	bytes[len(bytes)-1] |= 63
	addr := addrOf(bytes).Prev()
	for addr == pod || slices.Contains(used, addr) {
		addr = addr.Prev()
	}
	return addr
}

func findDisabledForwarding(pod netip.Addr, device string) *Obstacle {
	switch {
	case pod.Is6() && isZero("ipv6/conf/all/forwarding"):
		return newObstacle(fault.NoForwarding, "net.ipv6.conf.all.forwarding is 0")
	case pod.Is6() || !isZero("ipv4/conf/"+device+"/forwarding"):
		return nil
	case isZero("ipv4/ip_forward"):
		return newObstacle(fault.NoForwarding, "net.ipv4.ip_forward is 0")
	}
	return newObstacle(fault.NoForwarding, "net.ipv4.conf.%s.forwarding is 0", device)
}

// findUnfilteredBridge finds the setting without which responses from an endpoint on the same bridge do not get the
// address of their Service back.
func findUnfilteredBridge(pod netip.Addr) *Obstacle {
	setting := "bridge-nf-call-iptables"
	if pod.Is6() {
		setting = "bridge-nf-call-ip6tables"
	}
	way, err := findRoute(packet{to: pod})
	if err == nil && way.link.Type() == "bridge" && isZero("bridge/"+setting) {
		return newObstacle(fault.NoForwarding, "net.bridge.%s is 0", setting)
	}
	return nil
}

// isZero reads a setting of the caller's network namespace. Every mount of procfs shows the same.
func isZero(setting string) bool {
	value, _ := os.ReadFile("/proc/sys/net/" + setting)
	return string(value) == "0\n"
}

func hasAnyPrefix(name string, prefixes ...string) bool {
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
}

package netpath

import (
	"fmt"
	"net/netip"
	"strconv"
	"strings"

	"github.com/google/nftables"
	"github.com/vishvananda/netlink"

	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/fault"
)

var familyNames = map[nftables.TableFamily]string{
	nftables.TableFamilyIPv4: "ip",
	nftables.TableFamilyIPv6: "ip6",
	nftables.TableFamilyINet: "inet",
}

// ufwUserChains exist only while ufw is enabled. It leaves other chains behind.
var ufwUserChains = []string{"ufw-user-", "ufw6-user-"}

// obstacle describes what has dropped the packet.
func (w *walk) obstacle() *Obstacle {
	rule := "the policy"
	if w.dropRule > 0 {
		rule = fmt.Sprintf("rule %d", w.dropRule)
	}
	rule += fmt.Sprintf(" of chain %s (table %s %s)", text.Clip(w.dropChain, 40), familyNames[w.table.Family], text.Clip(w.table.Name, 40))
	isDefaultOfUFW := w.dropRule == 0 && w.passedUFWUser
	switch {
	case isDefaultOfUFW || hasAnyPrefix(w.dropChain, "ufw-", "ufw6-"):
		obstacle := newObstacle(fault.Firewall, "ufw drops the packets by %s", rule)
		obstacle.Names = w.namesForUFW()
		return obstacle
	case w.table.Name == "firewalld":
		return newObstacle(fault.Firewall, "firewalld drops the packets by %s", rule)
	}
	return newObstacle(fault.Firewall, "%s drops the packets", rule)
}

// namesForUFW returns nil if no command of ufw helps, as with a rule in its file before.rules.
func (w *walk) namesForUFW() fault.Names {
	isForwarded := w.hook == *nftables.ChainHookForward
	switch {
	case !w.passedUFWUser:
		return nil
	case isForwarded && !hasAnyPrefix(w.dropChain, ufwUserChains...):
		return fault.Names{fault.UFWBlank: fault.Routed}
	case isForwarded || w.port == 0:
		return nil
	}
	direction := "in"
	source := networkOf(w.from)
	destination := "any"
	if !w.isForNode() {
		direction = "out"
		source = "any"
		destination = networkOf(w.to)
	}
	return fault.Names{
		fault.UFWBlank: direction, fault.SourceBlank: source, fault.DestinationBlank: destination,
		fault.PortBlank: strconv.Itoa(int(w.port)), fault.ProtocolBlank: strings.ToLower(w.protocol.String()),
	}
}

// networkOf returns the private subnet that this node shares with another node, or else the address of that. A tunnel
// has no authentication, so its port must not be opened for strangers.
func networkOf(node netip.Addr) string {
	assigned, _ := netlink.AddrList(nil, netlink.FAMILY_ALL) // without them, the address is right, too
	for _, a := range assigned {
		bits, _ := a.Mask.Size()
		if subnet := netip.PrefixFrom(addrOf(a.IP), bits).Masked(); node.IsPrivate() && subnet.Contains(node) {
			return subnet.String()
		}
	}
	return node.String()
}

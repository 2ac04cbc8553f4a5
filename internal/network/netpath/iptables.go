package netpath

import (
	"bytes"
	"encoding/binary"
	"math"
	"net/netip"

	"github.com/google/nftables/expr"
	"github.com/google/nftables/xt"
	"golang.org/x/sys/unix"
)

// matchExtension evaluates a match of iptables that iptables-nft does not translate.
func (w *walk) matchExtension(m *expr.Match, chain string) truth {
	switch info := m.Info.(type) {
	case *xt.Comment:
		return yes
	case *xt.Tcp:
		flags := truthOf(tcpSYN&info.FlagsMask == info.FlagsCmp).unless(info.InvFlags&xt.TcpInvFlags != 0)
		if info.Option != 0 {
			flags = min(flags, maybe)
		}
		return min(flags, w.matchPorts(info.SrcPorts, info.DstPorts, uint8(info.InvFlags)))
	case *xt.Udp:
		return w.matchPorts(info.SrcPorts, info.DstPorts, uint8(info.InvFlags))
	case *xt.ConntrackMtinfo3:
		return w.matchState(info)
	case *xt.AddrTypeV1:
		return w.matchAddressTypes(info)
	case *xt.Unknown:
		return w.matchUndecoded(m, *info, chain)
	}
	return maybe
}

// matchUndecoded reads the structures in the kernel's headers, such as xt_multiport.h, that the library does not know.
func (w *walk) matchUndecoded(m *expr.Match, info []byte, chain string) truth {
	switch {
	case m.Name == "multiport" && m.Rev == 1:
		return decodeAndMatch(info, w.matchPortList)
	case m.Name == "iprange" && m.Rev == 1:
		return decodeAndMatch(info, w.matchAddressRanges)
	case m.Name == "pkttype":
		return decodeAndMatch(info, func(t packetType) truth { return truthOf(t.Type == unix.PACKET_HOST).unless(t.Invert != 0) })
	case m.Name == "mark" && m.Rev == 1 && w.hasNoMark(chain):
		return decodeAndMatch(info, func(mark markMatch) truth { return truthOf(mark.Value == 0).unless(mark.Invert) })
	}
	return maybe
}

func decodeAndMatch[T portList | addressRanges | markMatch | packetType](info []byte, match func(T) truth) truth {
	var decoded T
	if _, err := binary.Decode(info, binary.NativeEndian, &decoded); err != nil {
		return maybe
	}
	return match(decoded)
}

type packetType struct{ Type, Invert int32 }

type markMatch struct {
	Value, Mask uint32
	Invert      bool
}

// matchPorts takes ranges of ports, and the flags that invert them.
func (w *walk) matchPorts(source, destination [2]uint16, inverted uint8) truth {
	return min(
		isInRange(w.sourcePort, source[0], source[1]).unless(inverted&uint8(xt.UdpInvSrcPorts) != 0),
		isInRange(w.port, destination[0], destination[1]).unless(inverted&uint8(xt.UdpInvDestPorts) != 0),
	)
}

func isInRange(port, first, last uint16) truth {
	isAnyPort := first == 0 && last == math.MaxUint16
	if port == 0 && !isAnyPort {
		return maybe
	}
	return truthOf(first <= port && port <= last)
}

type portList struct {
	Side        uint8 // 0: source, 1: destination, 2: either
	Count       uint8
	Ports       [15]uint16
	BeginsRange [15]bool
	Invert      bool
}

func (w *walk) matchPortList(list portList) truth {
	const source, destination = 0, 1
	matches := no
	count := min(int(list.Count), len(list.Ports))
	for i := 0; i < count; i++ {
		first := list.Ports[i]
		if list.BeginsRange[i] && i+1 < count {
			i++
		}
		if list.Side != destination {
			matches = max(matches, isInRange(w.sourcePort, first, list.Ports[i]))
		}
		if list.Side != source {
			matches = max(matches, isInRange(w.port, first, list.Ports[i]))
		}
	}
	return matches.unless(list.Invert)
}

type addressRanges struct {
	Ranges [2]struct{ First, Last [16]byte } // of the source and the destination
	Flags  uint8
}

func (w *walk) matchAddressRanges(r addressRanges) truth {
	const isUsed, isInverted = 0x01, 0x10
	matches := yes
	for i, addr := range []netip.Addr{w.from, w.to} {
		if flags := r.Flags >> i; flags&isUsed != 0 {
			length := len(addr.AsSlice())
			if length == 0 {
				matches = min(matches, maybe)
				continue
			}
			inRange := isBetween(addr.AsSlice(), r.Ranges[i].First[:length], r.Ranges[i].Last[:length])
			matches = min(matches, inRange.unless(flags&isInverted != 0))
		}
	}
	return matches
}

func (w *walk) matchState(info *xt.ConntrackMtinfo3) truth {
	const stateDNAT, stateUntracked = 1 << 7, 1 << 8
	flags := xt.ConntrackFlags(info.MatchFlags) &^ xt.ConntrackStateAlias
	if flags&xt.ConntrackState == 0 {
		return maybe
	}
	state := uint16(expr.CtStateBitNEW)
	if w.isUntracked {
		state = stateUntracked
	} else if w.isToService() {
		state |= stateDNAT
	}
	matches := truthOf(info.StateMask&state != 0).unless(xt.ConntrackFlags(info.InvertFlags)&xt.ConntrackState != 0)
	if flags != xt.ConntrackState {
		return min(matches, maybe)
	}
	return matches
}

func (w *walk) matchAddressTypes(info *xt.AddrTypeV1) truth {
	const invertsSource, invertsDestination = 1, 2
	if info.Flags&^(invertsSource|invertsDestination) != 0 { // it is limited to an interface
		return maybe
	}
	hasType := func(types uint16, routeType uint32) truth { return truthOf(types == 0 || types&(1<<routeType) != 0) }
	source, destination := w.addressTypes()
	return min(
		hasType(info.Source, source).unless(info.Flags&invertsSource != 0),
		hasType(info.Dest, destination).unless(info.Flags&invertsDestination != 0),
	)
}

// applyTarget notes what a target may do to the packet. It assumes that one which it does not know accepts it.
func (w *walk) applyTarget(target *expr.Target) expr.VerdictKind {
	switch target.Name {
	case "REJECT":
		return expr.VerdictDrop
	case "LOG", "NFLOG", "TCPMSS":
	case "CT", "NOTRACK":
		w.mayBeUntracked = true
	case "MARK", "CONNMARK":
		info, isRaw := target.Info.(*xt.Unknown)
		onlyClears := target.Name == "MARK" && isRaw && bytes.HasPrefix(*info, make([]byte, 4))
		w.mayBeMarked = w.mayBeMarked || !onlyClears
	default:
		w.mayBeMarked = w.mayBeMarked || target.Name == "TPROXY" || target.Name == "HMARK"
		return expr.VerdictAccept
	}
	return expr.VerdictContinue
}

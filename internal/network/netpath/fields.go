package netpath

import (
	"encoding/binary"
	"slices"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// The functions of this file return a property of a packet as nftables encodes it, or nil if it is not known.

// proxyChain accepts packets that kube-proxy has marked for masquerading. Those of pods usually have no such mark.
const proxyChain = "KUBE-FORWARD"

// tcpSYN are the flags of the first packet of a connection.
const tcpSYN = 0x02

func (p packet) family() nftables.TableFamily {
	if p.isIPv6() {
		return nftables.TableFamilyIPv6
	}
	return nftables.TableFamilyIPv4
}

func (w *walk) meta(key expr.MetaKey, chain string) []byte {
	switch key {
	case expr.MetaKeyNFPROTO:
		return []byte{byte(w.family())}
	case expr.MetaKeyPROTOCOL:
		return binary.BigEndian.AppendUint16(nil, uint16(w.ipHeader().etherType))
	case expr.MetaKeyL4PROTO:
		return []byte{byte(w.protocol)}
	case expr.MetaKeyPKTTYPE:
		return []byte{unix.PACKET_HOST}
	case expr.MetaKeyIIFNAME:
		return encodeInterface(w.in)
	case expr.MetaKeyOIFNAME:
		return encodeInterface(w.out)
	case expr.MetaKeyIIF:
		return interfaceIndex(w.in)
	case expr.MetaKeyOIF:
		return interfaceIndex(w.out)
	case expr.MetaKeyMARK:
		if w.hasNoMark(chain) {
			return make([]byte, 4)
		}
	}
	return nil
}

func (w *walk) hasNoMark(chain string) bool { return !w.mayBeMarked || chain == proxyChain }

func (p packet) ipHeader() ipHeader {
	if p.isIPv6() {
		return ipv6Header
	}
	return ipv4Header
}

func encodeInterface(name string) []byte {
	if name == "" {
		return nil
	}
	padded := make([]byte, unix.IFNAMSIZ)
	copy(padded, name)
	return padded
}

func interfaceIndex(name string) []byte {
	link, err := netlink.LinkByName(name)
	if name == "" || err != nil {
		return nil
	}
	return binary.NativeEndian.AppendUint32(nil, uint32(link.Attrs().Index))
}

// header returns a part of a header. nft loads neighboring fields, such as both ports, at once.
func (w *walk) header(e *expr.Payload) []byte {
	var byOffset map[uint32][]byte
	switch e.Base {
	case expr.PayloadBaseNetworkHeader:
		at := w.ipHeader()
		byOffset = map[uint32][]byte{at.protocol: {byte(w.protocol)}, at.source: w.from.AsSlice(), at.destination: w.to.AsSlice()}
	case expr.PayloadBaseTransportHeader:
		byOffset = map[uint32][]byte{0: binary.BigEndian.AppendUint16(nil, w.sourcePort)}
		if w.port != 0 {
			byOffset[2] = binary.BigEndian.AppendUint16(nil, w.port)
		}
		if w.protocol == TCP {
			byOffset[13] = []byte{tcpSYN}
		}
	}
	var value []byte
	for len(value) < int(e.Len) {
		field := byOffset[e.Offset+uint32(len(value))]
		if len(field) == 0 {
			return nil
		}
		value = slices.Concat(value, field)
	}
	return value[:e.Len]
}

// connection returns what connection tracking knows of a new connection.
func (w *walk) connection(key expr.CtKey) []byte {
	switch {
	case key == expr.CtKeySTATE && w.isUntracked:
		return binary.NativeEndian.AppendUint32(nil, expr.CtStateBitUNTRACKED)
	case key == expr.CtKeySTATE:
		return binary.NativeEndian.AppendUint32(nil, expr.CtStateBitNEW)
	case key == expr.CtKeySTATUS && !w.isToService():
		return make([]byte, 4)
	}
	return nil
}

// isToService reports whether the destination is that which kube-proxy chooses, and so has been translated.
func (p packet) isToService() bool { return !p.to.IsValid() }

// addressTypes returns the types of the routes to the source and the destination.
func (w *walk) addressTypes() (source, destination uint32) {
	switch w.hook {
	case *nftables.ChainHookInput:
		return unix.RTN_UNICAST, unix.RTN_LOCAL
	case *nftables.ChainHookOutput:
		return unix.RTN_LOCAL, unix.RTN_UNICAST
	}
	return unix.RTN_UNICAST, unix.RTN_UNICAST
}

func (w *walk) routeType(e *expr.Fib) []byte {
	source, destination := w.addressTypes()
	switch {
	case !e.ResultADDRTYPE || e.FlagIIF || e.FlagOIF:
		return nil
	case e.FlagSADDR:
		return binary.NativeEndian.AppendUint32(nil, source)
	}
	return binary.NativeEndian.AppendUint32(nil, destination)
}

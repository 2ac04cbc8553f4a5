package netpath

import (
	"encoding/binary"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"
)

// proxyChain accepts packets that kube-proxy has marked for masquerading. Those of pods usually have no such mark.
const proxyChain = "KUBE-FORWARD"

func (p packet) family() nftables.TableFamily {
	if p.isIPv6() {
		return nftables.TableFamilyIPv6
	}
	return nftables.TableFamilyIPv4
}

// meta returns a property of the packet as nftables encodes it, or nil if it is not known.
func (p packet) meta(key expr.MetaKey, chain string) []byte {
	switch key {
	case expr.MetaKeyNFPROTO:
		return []byte{byte(p.family())}
	case expr.MetaKeyL4PROTO:
		return []byte{byte(p.protocol)}
	case expr.MetaKeyIIFNAME:
		return encodeInterface(p.in)
	case expr.MetaKeyOIFNAME:
		return encodeInterface(p.out)
	case expr.MetaKeyMARK:
		if chain == proxyChain {
			return make([]byte, 4)
		}
	}
	return nil
}

func encodeInterface(name string) []byte {
	if name == "" {
		return nil
	}
	padded := make([]byte, unix.IFNAMSIZ)
	copy(padded, name)
	return padded
}

// header returns a field of a header, or nil if it is not known.
func (p packet) header(e *expr.Payload) []byte {
	var byOffset map[uint32][]byte
	switch {
	case e.Base == expr.PayloadBaseTransportHeader && p.port != 0:
		byOffset = map[uint32][]byte{2: binary.BigEndian.AppendUint16(nil, p.port)}
	case e.Base == expr.PayloadBaseNetworkHeader && p.isIPv6():
		byOffset = map[uint32][]byte{6: {byte(p.protocol)}, 8: p.from.AsSlice(), 24: p.to.AsSlice()}
	case e.Base == expr.PayloadBaseNetworkHeader:
		byOffset = map[uint32][]byte{9: {byte(p.protocol)}, 12: p.from.AsSlice(), 16: p.to.AsSlice()}
	}
	return byOffset[e.Offset]
}

// connectionField returns what connection tracking knows of a new connection, or nil.
func connectionField(key expr.CtKey) []byte {
	if key != expr.CtKeySTATE {
		return nil
	}
	return binary.NativeEndian.AppendUint32(nil, expr.CtStateBitNEW)
}

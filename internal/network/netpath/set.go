package netpath

import (
	"encoding/binary"
	"errors"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

// lookUp returns whether a set or map has a key, and the verdict that it may have for it. It asks the kernel as
// "nft get element" does, so intervals apply and the size of the set does not matter.
func lookUp(table *nftables.Table, set string, key []byte) (truth, expr.Verdict) {
	anyVerdict := expr.Verdict{Kind: expr.VerdictAccept}
	if key == nil {
		return maybe, anyVerdict
	}
	byKey := nl.NewRtAttr(unix.NFTA_SET_ELEM_KEY|unix.NLA_F_NESTED, nil)
	byKey.AddRtAttr(unix.NFTA_DATA_VALUE, key)
	element, err := getElement(table, set, byKey)
	if errors.Is(err, unix.ENOENT) {
		const catchAll = 2 // the element "*", which kernels before 5.13 do not know
		element, err = getElement(table, set, nl.NewRtAttr(unix.NFTA_SET_ELEM_FLAGS, binary.BigEndian.AppendUint32(nil, catchAll)))
		if err != nil {
			return no, anyVerdict
		}
	}
	if err != nil {
		return maybe, anyVerdict
	}
	verdict := attribute(element, unix.NFTA_SET_ELEM_DATA, unix.NFTA_DATA_VERDICT)
	code := attribute(verdict, unix.NFTA_VERDICT_CODE)
	if len(code) != 4 {
		return yes, anyVerdict
	}
	chain := unix.ByteSliceToString(attribute(verdict, unix.NFTA_VERDICT_CHAIN))
	return yes, expr.Verdict{Kind: expr.VerdictKind(int32(binary.BigEndian.Uint32(code))), Chain: chain}
}

func getElement(table *nftables.Table, set string, selector *nl.RtAttr) ([]byte, error) {
	elements := nl.NewRtAttr(unix.NFTA_SET_ELEM_LIST_ELEMENTS|unix.NLA_F_NESTED, nil)
	elements.AddRtAttr(unix.NFTA_LIST_ELEM|unix.NLA_F_NESTED, nil).AddChild(selector)
	request := nl.NewNetlinkRequest(unix.NFNL_SUBSYS_NFTABLES<<8|unix.NFT_MSG_GETSETELEM, 0)
	request.AddData(&nl.Nfgenmsg{NfgenFamily: uint8(table.Family)})
	request.AddData(nl.NewRtAttr(unix.NFTA_SET_ELEM_LIST_TABLE, nl.ZeroTerminated(table.Name)))
	request.AddData(nl.NewRtAttr(unix.NFTA_SET_ELEM_LIST_SET, nl.ZeroTerminated(set)))
	request.AddData(elements)
	replies, err := request.Execute(unix.NETLINK_NETFILTER, 0)
	if err != nil {
		return nil, err
	}
	if len(replies) != 1 || len(replies[0]) < nl.SizeofNfgenmsg {
		return nil, errors.New("the kernel has returned no element")
	}
	return attribute(replies[0][nl.SizeofNfgenmsg:], unix.NFTA_SET_ELEM_LIST_ELEMENTS, unix.NFTA_LIST_ELEM), nil
}

// attribute returns the value of a nested attribute, or nil.
func attribute(message []byte, path ...uint16) []byte {
	for _, kind := range path {
		attributes, _ := nl.ParseRouteAttr(message)
		message = nil
		for _, a := range attributes {
			if a.Attr.Type&nl.NLA_TYPE_MASK == kind {
				message = a.Value
			}
		}
	}
	return message
}

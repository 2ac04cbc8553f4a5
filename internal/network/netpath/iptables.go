package netpath

import (
	"math"

	"github.com/google/nftables/expr"
	"github.com/google/nftables/xt"
)

// matchExtension evaluates a match of iptables that iptables-nft does not translate.
func (p packet) matchExtension(m *expr.Match, chain string) truth {
	switch info := m.Info.(type) {
	case *xt.Tcp:
		if info.InvFlags == 0 && info.FlagsMask == 0 && info.Option == 0 {
			return p.matchPorts(info.SrcPorts, info.DstPorts)
		}
	case *xt.Udp:
		if info.InvFlags == 0 {
			return p.matchPorts(info.SrcPorts, info.DstPorts)
		}
	case *xt.ConntrackMtinfo3:
		return matchNewConnection(info)
	}
	switch {
	case m.Name == "comment":
		return yes
	case m.Name == "mark" && chain == proxyChain:
		return no
	}
	return maybe
}

// matchPorts takes ranges of ports.
func (p packet) matchPorts(source, destination [2]uint16) truth {
	if p.port == 0 || source != [2]uint16{0, math.MaxUint16} {
		return maybe
	}
	return truthOf(destination[0] <= p.port && p.port <= destination[1])
}

func matchNewConnection(info *xt.ConntrackMtinfo3) truth {
	const plainStates = expr.CtStateBitINVALID | expr.CtStateBitESTABLISHED | expr.CtStateBitRELATED | expr.CtStateBitNEW
	states := uint32(info.StateMask)
	matchesOnlyState := xt.ConntrackFlags(info.MatchFlags)&^xt.ConntrackStateAlias == xt.ConntrackState
	if !matchesOnlyState || info.InvertFlags != 0 || states&^plainStates != 0 {
		return maybe
	}
	return truthOf(states&expr.CtStateBitNEW != 0)
}

// verdictOfTarget assumes that a target which it does not know accepts the packet.
func verdictOfTarget(name string) expr.VerdictKind {
	switch name {
	case "REJECT":
		return expr.VerdictDrop
	case "LOG", "NFLOG", "MARK", "CONNMARK", "TCPMSS":
		return expr.VerdictContinue
	}
	return expr.VerdictAccept
}

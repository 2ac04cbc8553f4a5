package netpath

import (
	"bytes"
	"slices"
	"strings"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
)

// truth is whether a condition holds for a packet of which not everything is known. The truth of several conditions
// is their minimum.
type truth int

const (
	no truth = iota
	maybe
	yes
)

func truthOf(holds bool) truth {
	if holds {
		return yes
	}
	return no
}

// evaluate returns whether a rule matches the packet, and what it does then.
func (w *walk) evaluate(chain string, rule *nftables.Rule) (truth, expr.Verdict) {
	matches := yes
	var value []byte // what the last expression has loaded; nil: not known
	for _, e := range rule.Exprs {
		loaded := value
		value = nil
		switch e := e.(type) {
		case *expr.Counter, *expr.Log:
		case *expr.Meta:
			value = w.packet.meta(e.Key, chain)
		case *expr.Payload:
			value = w.packet.header(e)
		case *expr.Ct:
			value = connectionField(e.Key)
		case *expr.Bitwise:
			value = applyMask(loaded, e)
		case *expr.Cmp:
			matches = min(matches, compare(loaded, e.Op, e.Data))
			if e.Op == expr.CmpOpGte { // the end of a range follows
				value = loaded
			}
		case *expr.Lookup:
			if e.IsDestRegSet { // a map, which may have any verdict
				return min(matches, maybe), expr.Verdict{Kind: expr.VerdictAccept}
			}
			matches = min(matches, w.lookUp(loaded, e))
		case *expr.Match:
			matches = min(matches, w.packet.matchExtension(e, chain))
		case *expr.Target:
			return matches, expr.Verdict{Kind: verdictOfTarget(e.Name)}
		case *expr.Reject:
			return matches, expr.Verdict{Kind: expr.VerdictDrop}
		case *expr.Queue:
			return matches, expr.Verdict{Kind: expr.VerdictQueue}
		case *expr.Verdict:
			return matches, *e
		default:
			matches = min(matches, maybe)
		}
	}
	return matches, expr.Verdict{Kind: expr.VerdictContinue}
}

func applyMask(value []byte, e *expr.Bitwise) []byte {
	if len(e.Mask) == 0 || len(value) < len(e.Mask) || len(e.Xor) != len(e.Mask) {
		return nil
	}
	masked := make([]byte, len(e.Mask))
	for i := range masked {
		masked[i] = (value[i] & e.Mask[i]) ^ e.Xor[i]
	}
	return masked
}

func compare(value []byte, op expr.CmpOp, with []byte) truth {
	if len(value) < len(with) {
		return maybe
	}
	order := bytes.Compare(value[:len(with)], with)
	switch op {
	case expr.CmpOpEq:
		return truthOf(order == 0)
	case expr.CmpOpNeq:
		return truthOf(order != 0)
	case expr.CmpOpLt:
		return truthOf(order < 0)
	case expr.CmpOpLte:
		return truthOf(order <= 0)
	case expr.CmpOpGt:
		return truthOf(order > 0)
	case expr.CmpOpGte:
		return truthOf(order >= 0)
	}
	return maybe
}

// lookUp reads only lists of values that are written in the rule, such as { tcp, udp }. Named sets may be huge.
func (w *walk) lookUp(value []byte, e *expr.Lookup) truth {
	if value == nil || !strings.HasPrefix(e.SetName, "__set") {
		return maybe
	}
	set, err := w.conn.GetSetByName(w.table, e.SetName)
	if err != nil || set.Interval {
		return maybe
	}
	elements, err := w.conn.GetSetElements(set)
	if err != nil || len(elements) == 0 || len(elements[0].Key) != len(value) {
		return maybe
	}
	isListed := slices.ContainsFunc(elements, func(element nftables.SetElement) bool { return bytes.Equal(element.Key, value) })
	return truthOf(isListed != e.Invert)
}

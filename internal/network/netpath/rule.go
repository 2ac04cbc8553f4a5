package netpath

import (
	"bytes"
	"slices"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"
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

// unless inverts a truth if the condition holds.
func (t truth) unless(isInverted bool) truth {
	if isInverted {
		return yes - t
	}
	return t
}

// evaluate returns whether a rule matches the packet, and what it does then.
func (w *walk) evaluate(chain string, rule *nftables.Rule) (truth, expr.Verdict) {
	matches := yes
	var value []byte // what the last expressions have loaded; nil: not known
	for _, e := range rule.Exprs {
		if matches == no {
			break
		}
		loaded := value
		value = nil
		switch e := e.(type) {
		case *expr.Counter, *expr.Log:
		case *expr.Objref:
			matches = min(matches, max(maybe, truthOf(e.Type == unix.NFT_OBJECT_COUNTER)))
		case *expr.Notrack:
			w.mayBeUntracked = true
		case *expr.Meta:
			setsMark := e.SourceRegister && e.Key == expr.MetaKeyMARK
			w.mayBeMarked = w.mayBeMarked || setsMark
			value = load(loaded, e.Register, w.meta(e.Key, chain))
		case *expr.Payload:
			value = load(loaded, e.DestRegister, w.header(e))
		case *expr.Ct:
			value = load(loaded, e.Register, w.connection(e.Key))
		case *expr.Fib:
			value = load(loaded, e.Register, w.routeType(e))
		case *expr.Bitwise:
			value = applyMask(loaded, e)
		case *expr.Cmp:
			matches = min(matches, compare(loaded, e.Op, e.Data))
			if e.Op == expr.CmpOpGte { // the end of a range follows
				value = loaded
			}
		case *expr.Range:
			matches = min(matches, isBetween(loaded, e.FromData, e.ToData).unless(e.Op == expr.CmpOpNeq))
		case *expr.Lookup:
			isListed, verdict := lookUp(w.table, e.SetName, loaded)
			matches = min(matches, isListed.unless(e.Invert))
			if isVerdictMap := e.IsDestRegSet && e.DestRegister == unix.NFT_REG_VERDICT; isVerdictMap {
				return matches, verdict
			}
		case *expr.Match:
			matches = min(matches, w.matchExtension(e, chain))
		case *expr.Target:
			return matches, expr.Verdict{Kind: w.applyTarget(e)}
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

// load returns the registers after a field was loaded. The fields of a concatenation, such as "ip saddr . udp dport",
// follow each other, and each is padded to whole registers of 4 bytes.
func load(loaded []byte, register uint32, field []byte) []byte {
	offset := (int(register) - unix.NFT_REG32_00) * unix.NFT_REG32_SIZE
	if register < unix.NFT_REG32_00 {
		offset = (int(register) - unix.NFT_REG_1) * unix.NFT_REG_SIZE
	}
	padded := func(b []byte) []byte { return slices.Concat(b, make([]byte, -len(b)&(unix.NFT_REG32_SIZE-1))) }
	switch {
	case offset == 0:
		return field
	case field == nil || offset != len(padded(loaded)):
		return nil
	}
	return slices.Concat(padded(loaded), padded(field))
}

func isBetween(value, first, last []byte) truth {
	return min(compare(value, expr.CmpOpGte, first), compare(value, expr.CmpOpLte, last))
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

package netpath

import (
	"github.com/google/nftables"
	"github.com/google/nftables/expr"
)

// maxChains is how many chains one packet is followed through.
const maxChains = 64

// outcome is what a chain does with a packet.
type outcome int

const (
	mayAccept outcome = iota // also if the chain cannot be evaluated
	mayReturn                // it does not accept the packet
	drops
)

type chainName struct {
	family      nftables.TableFamily
	table, name string
}

// walk follows a packet through the chains of one table.
type walk struct {
	conn  *nftables.Conn
	rules map[chainName][]*nftables.Rule // that have been read
	table *nftables.Table
	hook  nftables.ChainHook

	packet
	sourcePort  uint16
	isUntracked bool

	// What the rules so far may have done to the packet.
	mayBeMarked, mayBeUntracked bool

	visited       int    // chains
	passedUFWUser bool   // the chain with the rules that the command ufw adds
	dropChain     string // of the last outcome drops
	dropRule      int    // its number in that chain; 0: the policy
}

func (w *walk) isForNode() bool { return w.hook == *nftables.ChainHookInput }

func (w *walk) readRules(chain string) ([]*nftables.Rule, bool) {
	if w.visited++; w.visited > maxChains {
		return nil, false
	}
	name := chainName{w.table.Family, w.table.Name, chain}
	if rules, isRead := w.rules[name]; isRead {
		return rules, true
	}
	rules, err := w.conn.GetRules(w.table, &nftables.Chain{Name: chain})
	if err == nil {
		w.rules[name] = rules
	}
	return rules, err == nil
}

// scan evaluates all rules that the packet may reach, for what they do to it. It leaves out the address translation of
// kube-proxy, which is large, and only concerns Services.
func (w *walk) scan(chain string) {
	if w.table.Name == "kube-proxy" || chain == "KUBE-SERVICES" {
		return
	}
	rules, ok := w.readRules(chain)
	if !ok {
		w.mayBeMarked = true
		w.mayBeUntracked = true
	}
	for _, rule := range rules {
		if matches, verdict := w.evaluate(chain, rule); matches != no && verdict.Chain != "" {
			w.scan(verdict.Chain)
		}
	}
}

// followAll follows each form that the packet may have through a base chain. It returns nil unless all are dropped.
func (w walk) followAll(chain string) (dropped *walk) {
	for _, isUntracked := range []bool{w.mayBeUntracked, false} {
		for _, port := range sourcePorts {
			form := w
			form.isUntracked = isUntracked
			form.sourcePort = port
			if !form.isDroppedBy(chain) {
				return nil
			}
			dropped = &form
		}
	}
	return dropped
}

func (w *walk) isDroppedBy(baseChain string) bool {
	if result := w.follow(baseChain); result != mayReturn {
		return result == drops
	}
	w.dropChain = baseChain
	w.dropRule = 0
	chain, err := w.conn.ListChain(w.table, baseChain) // the policy may have changed since the listing
	return err == nil && chain.Policy != nil && *chain.Policy == nftables.ChainPolicyDrop
}

// follow never finds that a network policy drops a packet. Packets for the node mostly pass their chains untouched.
func (w *walk) follow(chain string) outcome {
	isPolicy := hasAnyPrefix(chain, policyPrefixes...)
	if isPolicy && !w.isForNode() {
		return mayAccept
	}
	rules, ok := w.readRules(chain)
	if !ok {
		return mayAccept
	}
	w.passedUFWUser = w.passedUFWUser || hasAnyPrefix(chain, ufwUserChains...)
	worst := drops // mayReturn once an earlier rule may have returned
	for i, rule := range rules {
		matches, verdict := w.evaluate(chain, rule)
		if matches == no {
			continue
		}
		result := mayReturn
		switch verdict.Kind {
		case expr.VerdictContinue, expr.VerdictReturn:
		case expr.VerdictDrop:
			w.dropChain = chain
			w.dropRule = i + 1
			result = drops
		case expr.VerdictJump, expr.VerdictGoto:
			result = w.follow(verdict.Chain)
		default:
			result = mayAccept
		}
		leavesChain := result == drops || verdict.Kind == expr.VerdictReturn || verdict.Kind == expr.VerdictGoto
		switch {
		case result == mayAccept, result == drops && isPolicy:
			return mayAccept
		case leavesChain && matches == yes:
			return min(worst, result)
		case leavesChain:
			worst = min(worst, result)
		}
	}
	return mayReturn
}

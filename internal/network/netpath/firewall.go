package netpath

import (
	"fmt"
	"time"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"

	"github.com/grapevine-mesh/grapevine/internal/addon"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/fault"
)

const (
	// maxChains is how many chains one packet is followed through.
	maxChains = 64
	// pausePerChain delays the next listing of chains, because kube-proxy may have created tens of thousands.
	pausePerChain = 10 * time.Millisecond
)

// policyPrefixes begin the names of the chains and tables that implement network policies.
var policyPrefixes = addon.Collect(func(a *addon.Addon) []string { return a.PolicyPrefixes })

var familyNames = map[nftables.TableFamily]string{
	nftables.TableFamilyIPv4: "ip",
	nftables.TableFamilyIPv6: "ip6",
	nftables.TableFamilyINet: "inet",
}

// firewall reads nftables, which also has the rules of iptables-nft. That needs CAP_NET_ADMIN.
type firewall struct {
	baseChains  []*nftables.Chain
	nextListing time.Time
}

// findDrop returns the rule or policy that certainly drops a packet at a hook.
func (f *firewall) findDrop(hook nftables.ChainHook, p packet) *Obstacle {
	conn, err := nftables.New(nftables.AsLasting())
	if err != nil {
		return nil
	}
	defer func() { _ = conn.CloseLasting() }()
	f.listChains(conn)
	for _, chain := range f.baseChains {
		isOfFamily := chain.Table.Family == nftables.TableFamilyINet || chain.Table.Family == p.family()
		if *chain.Hooknum != hook || !isOfFamily {
			continue
		}
		w := walk{conn: conn, table: chain.Table, packet: p}
		if where := w.followBaseChain(chain.Name); where != "" && isActive(conn, chain.Table) {
			table := familyNames[chain.Table.Family] + " " + text.Clip(chain.Table.Name, 40)
			return newObstacle(fault.Firewall, "%s (table %s) drops the packets", where, table)
		}
	}
	return nil
}

func (f *firewall) listChains(conn *nftables.Conn) {
	if time.Now().Before(f.nextListing) {
		return
	}
	chains, _ := conn.ListChains() // without chains, no obstacle is found
	f.nextListing = time.Now().Add(time.Duration(len(chains)) * pausePerChain)
	f.baseChains = nil
	for _, chain := range chains {
		if chain.Hooknum != nil && chain.Type == nftables.ChainTypeFilter && !hasAnyPrefix(chain.Table.Name, policyPrefixes...) {
			f.baseChains = append(f.baseChains, chain)
		}
	}
}

// isActive reports whether a table is not dormant.
func isActive(conn *nftables.Conn, table *nftables.Table) bool {
	// The library does not convert the flags from network byte order.
	const dormant = unix.NFT_TABLE_F_DORMANT | unix.NFT_TABLE_F_DORMANT<<24
	table, err := conn.ListTableOfFamily(table.Name, table.Family)
	return err == nil && table.Flags&dormant == 0
}

// outcome is what a chain does with a packet.
type outcome int

const (
	mayAccept outcome = iota // also if the chain cannot be evaluated
	mayReturn                // it does not accept the packet
	drops
)

// walk follows a packet through the chains of one table.
type walk struct {
	conn     *nftables.Conn
	table    *nftables.Table
	packet   packet
	visited  int    // chains
	dropRule string // of the last outcome drops
}

// followBaseChain names what drops the packet, or returns "".
func (w *walk) followBaseChain(name string) string {
	switch w.follow(name) {
	case drops:
		return w.dropRule
	case mayReturn:
		chain, err := w.conn.ListChain(w.table, name) // the policy may have changed since the listing
		if err == nil && chain.Policy != nil && *chain.Policy == nftables.ChainPolicyDrop {
			return "the policy of chain " + text.Clip(name, 40)
		}
	}
	return ""
}

func (w *walk) follow(chain string) outcome {
	w.visited++
	if w.visited > maxChains || hasAnyPrefix(chain, policyPrefixes...) {
		return mayAccept
	}
	rules, err := w.conn.GetRules(w.table, &nftables.Chain{Name: chain})
	if err != nil {
		return mayAccept
	}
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
			w.dropRule = fmt.Sprintf("rule %d of chain %s", i+1, text.Clip(chain, 40))
			result = drops
		case expr.VerdictJump, expr.VerdictGoto:
			result = w.follow(verdict.Chain)
		default:
			result = mayAccept
		}
		leavesChain := result == drops || verdict.Kind == expr.VerdictReturn || verdict.Kind == expr.VerdictGoto
		switch {
		case result == mayAccept:
			return mayAccept
		case leavesChain && matches == yes:
			return min(worst, result)
		case leavesChain:
			worst = min(worst, result)
		}
	}
	return mayReturn
}

package netpath

import (
	"time"

	"github.com/google/nftables"
	"golang.org/x/sys/unix"

	"github.com/grapevine-mesh/grapevine/internal/addon"
)

// pausePerChain delays the next listing of chains, because kube-proxy may have created tens of thousands.
const pausePerChain = 10 * time.Millisecond

// policyPrefixes begin the names of the chains and tables that implement network policies.
var policyPrefixes = addon.Collect(func(a *addon.Addon) []string { return a.PolicyPrefixes })

// firewall reads nftables, which also has the rules of iptables-nft. That needs CAP_NET_ADMIN.
type firewall struct {
	baseChains  []*nftables.Chain
	nextListing time.Time
}

// sourcePorts are the ends of the range from which Linux chooses the port of a client or a tunnel.
var sourcePorts = []uint16{32768, 60999}

// findDrop returns the rule or policy that certainly drops a packet at a hook.
func (f *firewall) findDrop(hook nftables.ChainHook, p packet) *Obstacle {
	conn, err := nftables.New(nftables.AsLasting())
	if err != nil {
		return nil
	}
	defer func() { _ = conn.CloseLasting() }()
	f.listChains(conn)
	start := walk{conn: conn, rules: map[chainName][]*nftables.Rule{}, packet: p, hook: hook, sourcePort: sourcePorts[0]}
	for _, chain := range f.baseChains {
		isFilter := chain.Type == nftables.ChainTypeFilter && !hasAnyPrefix(chain.Table.Name, policyPrefixes...)
		if *chain.Hooknum != hook || !isFilter || !p.passes(chain.Table) {
			continue
		}
		if drop := f.arriveAt(chain, start).followAll(chain.Name); drop != nil && isActive(conn, chain.Table) {
			return drop.obstacle()
		}
	}
	return nil
}

func (p packet) passes(table *nftables.Table) bool {
	return table.Family == nftables.TableFamilyINet || table.Family == p.family()
}

// arriveAt notes what earlier chains may have done to the packet. That is only known of one for this node: pods, their
// network plugin and the sockets of the node set marks, too.
func (f *firewall) arriveAt(chain *nftables.Chain, w walk) walk {
	w.mayBeMarked = !w.isForNode()
	for _, other := range f.baseChains {
		hasPrecedence := *other.Hooknum == w.hook && *other.Priority <= *chain.Priority && other != chain
		isBefore := *other.Hooknum == *nftables.ChainHookPrerouting || hasPrecedence
		if w.isForNode() && isBefore && w.passes(other.Table) {
			w.table = other.Table
			w.visited = 0
			w.scan(other.Name)
		}
	}
	w.table = chain.Table
	w.visited = 0
	return w
}

func (f *firewall) listChains(conn *nftables.Conn) {
	if time.Now().Before(f.nextListing) {
		return
	}
	chains, _ := conn.ListChains() // without chains, no obstacle is found
	f.nextListing = time.Now().Add(time.Duration(len(chains)) * pausePerChain)
	f.baseChains = nil
	for _, chain := range chains {
		if chain.Hooknum != nil && chain.Priority != nil {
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

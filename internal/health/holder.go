package health

import (
	"cmp"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Holder says which node answers ARP or NDP for a virtual address. The agent that judges the address reports it, which
// is usually not the holder. Addresses that no node was ever seen to hold have no Holder.
type Holder struct {
	Address netip.Addr
	// Of is APIAddress, or namespace/name of the first Service with the address. It is empty for Services if there are very many.
	Of string
	// Nodes is empty if no node answers, and has several names if several do.
	Nodes []string
	// From is the node that held the address before; empty if none is known.
	From string
	// Since is when Nodes last changed, or when the address was first seen. It is in whole seconds, by the clock of the reporting agent.
	Since time.Time
}

// APIAddress is Holder.Of for the virtual address of the API servers.
const APIAddress = "API"

// HolderFacts returns the facts that HoldersOf reads. Addresses that have moved together share a fact.
func HolderFacts(holders []Holder) (facts Facts) {
	addresses := map[string][]string{}
	for _, h := range holders {
		subject := strconv.FormatInt(h.Since.Unix(), 10) + " " + h.From + " " + strings.Join(h.Nodes, ",")
		addresses[subject] = append(addresses[subject], strings.TrimSuffix(h.Address.String()+"="+h.Of, "="))
	}
	for subject, list := range addresses {
		facts = append(facts, ListFacts(VirtualHolders, subject, list)...)
	}
	return facts.Sorted()
}

// HoldersOf returns the holders that a node reports, sorted by address. s may be nil. While one agent takes over from
// another, both may report an address; the later Since is then right.
func HoldersOf(s *Snapshot) (holders []Holder) {
	for subject, items := range s.ListsOf(VirtualHolders) {
		since, rest, _ := strings.Cut(subject, " ")
		from, names, _ := strings.Cut(rest, " ")
		seconds, err := strconv.ParseInt(since, 10, 64)
		if err != nil {
			continue
		}
		var nodes []string
		if names != "" {
			nodes = strings.Split(names, ",")
		}
		for _, item := range items {
			text, of, _ := strings.Cut(item, "=")
			if address, err := netip.ParseAddr(text); err == nil {
				holders = append(holders, Holder{Address: address, Of: of, Nodes: nodes, From: from, Since: time.Unix(seconds, 0).UTC()})
			}
		}
	}
	slices.SortFunc(holders, func(a, b Holder) int { return cmp.Or(a.Address.Compare(b.Address), a.Since.Compare(b.Since)) })
	return holders
}

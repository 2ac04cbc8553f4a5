package netpath

import "github.com/google/nftables"

// Outbound inspects the connections that this node opens to a port of another node.
func (i *Inspector) Outbound(f Flow) *Obstacle {
	way, err := findRoute(f.outgoing("", ""))
	if err != nil {
		return explainRouteError(err, f.Remote)
	}
	f.Local = way.source
	return i.firewall.findDrop(*nftables.ChainHookOutput, f.outgoing("", way.name()))
}

// Inbound inspects the connections that another node opens to a port of this one.
func (i *Inspector) Inbound(f Flow) *Obstacle {
	way, err := findRoute(f.outgoing("", ""))
	if err != nil {
		return nil
	}
	return i.firewall.findDrop(*nftables.ChainHookInput, f.outgoing("", way.name()).reversed())
}

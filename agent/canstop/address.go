package canstop

import (
	"maps"
	"slices"

	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// judgeVirtualAddresses refuses the last nodes on which keepalived or kube-vip runs for an address of the API.
func (j *judgement) judgeVirtualAddresses() {
	// Agents of version 0.3.0 report neither uses nor virtual addresses. noteUnknownUses names them.
	if slices.ContainsFunc(j.staying, func(n *Node) bool { return n.runs(fault.APIServer) && len(n.Uses) == 0 }) {
		return
	}
	for _, address := range j.stoppingAPIAddresses() {
		canHold := func(n *Node) bool { return n.canHold(address) }
		standbys := filter(j.staying, canHold)
		if slices.ContainsFunc(standbys, (*Node).isCurrent) {
			continue
		}
		kind := ControlPlaneOutage
		if len(standbys) > 0 {
			kind = LastInstance // until one of them is back
		}
		j.cutsOff = true
		j.refuse(kind, "no other node is known to be able to take over %s, the address of the API, from %s", address, namesOf(filter(j.stopping, canHold)))
	}
}

// stoppingAPIAddresses returns the virtual addresses of the API that the stopping nodes hold or could hold.
func (j *judgement) stoppingAPIAddresses() []string {
	found := map[string]bool{}
	for _, n := range filter(j.stopping, func(n *Node) bool { return !n.IsDown }) {
		for address, isOfAPI := range n.VirtualAddresses {
			if isOfAPI || j.cluster.reachesAPIAt(address) {
				found[address] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(found))[:min(len(found), maxDependencies)]
}

func (s *State) canHold(address string) bool {
	_, canHold := s.VirtualAddresses[address]
	return canHold
}

// reachesAPIAt reports whether a program on any node uses an address for the API server.
func (c *Cluster) reachesAPIAt(address string) bool {
	isIt := func(host string) bool { return canonical(host) == address }
	for i := range c.Nodes {
		for _, use := range c.Nodes[i].Uses {
			if use.Client != health.EtcdClient && slices.ContainsFunc(use.Hosts, isIt) {
				return true
			}
		}
	}
	return false
}

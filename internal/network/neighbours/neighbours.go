// Package neighbours selects the nodes that each node probes, and probes them. All nodes are
// probed, and the number of probes for each node does not grow with the cluster.
package neighbours

import (
	"net/netip"
	"time"
)

// Peer is another node, for the checks that probe the network path to it.
type Peer struct {
	Name         string
	Host         []netip.Addr // addresses of the node itself; IPv4 before IPv6
	Overlay      []netip.Addr // addresses of the node in the pod network; may be empty
	Pods         []netip.Addr // addresses of some pods on it: see Pods
	Probe        []netip.Addr // addresses of its probe pod; empty if it has none
	Port         uint16       // of its echo responder, TCP and UDP, at Host; 0: it has none
	Gossip       uint16       // port of its gossip, TCP and UDP
	ExpectedDown string       // why it is expected not to respond, such as "cordoned"; empty: it should respond
	Since        time.Time    // when this node first heard of it
}

// setupTime is how long a new node has to set up its network before checks judge the path to it.
const setupTime = 15 * time.Second

// Settled reports whether checks can judge the path to the peer: it has a responder, and has had
// the time to set up its network.
func (p Peer) Settled() bool { return p.Port != 0 && time.Since(p.Since) >= setupTime }

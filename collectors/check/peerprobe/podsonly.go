package peerprobe

import (
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// PodsOnly remembers that a server answers the probe pod, but not the node, as under a network policy. While a node has
// no probe pod, the silence of such a server proves nothing.
type PodsOnly struct {
	Server fault.Name // the fault of the server, by which all nodes know it

	lastSeen time.Time
}

// Record is called in each run, with whether the server has answered only the probe pod. It tells the other nodes.
func (p *PodsOnly) Record(r *check.Report, isSeen bool) {
	if isSeen {
		p.lastSeen = r.Now()
	}
	if p.isRecent(r.Now()) {
		r.Fact(health.PodsOnly, string(p.Server), "true")
	}
}

func (p *PodsOnly) isRecent(now time.Time) bool { return now.Sub(p.lastSeen) <= rolloutTime }

// IsUntestable reports whether this node has no probe pod, and the server has lately answered only pods, here or on
// another node.
func (p *PodsOnly) IsUntestable(env *check.Env, now time.Time) bool {
	if env.Probe().Works() {
		return false
	}
	return p.isRecent(now) || env.OthersWith(health.PodsOnly, string(p.Server)) > 0
}

package partition

import (
	"context"
	"crypto/x509"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/base/beat"
	"github.com/grapevine-mesh/grapevine/internal/base/wake"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

const (
	probeInterval = time.Second
	probeTimeout  = 1500 * time.Millisecond
	// maxProbes is how many nodes are probed in one interval. They are drawn at
	// random: if half of a large cluster is lost, each remaining node probes only a
	// few of them.
	maxProbes = 8
)

// Prober probes the nodes whose frames are late, and finds out which nodes are lost.
// All exported fields are required.
type Prober struct {
	Self string
	// Members returns the other nodes, with times that are adjusted by
	// Prober.Pause().LastHeard. The Prober fills in Probes.
	Members func() []Member
	Ping    func(ctx context.Context, node string) error
	// Found is called when a node answers although its frames are late, to exchange
	// frames with it.
	Found func(ctx context.Context, node string)
	// Changed is called when a partition begins or ends.
	Changed func()
	Now     func() time.Time

	mu         sync.Mutex
	probes     map[string]Probes // by name, of the nodes whose frames are late
	probeEarly bool              // a node has just stopped answering
	partition  clusterview.Partition
	lastTick   time.Time // of Run
	pause      Pause
}

// target is a node to probe.
type target struct {
	name string
	// exchange is whether to exchange frames with the node if it answers.
	exchange bool
}

// Run probes nodes and updates the partition until ctx ends.
func (p *Prober) Run(ctx context.Context) {
	var probes sync.WaitGroup
	defer probes.Wait()
	for {
		now := p.Now()
		targets, changed := p.update(p.Members(), now)
		if changed {
			p.Changed()
		}
		rand.Shuffle(len(targets), func(i, j int) { targets[i], targets[j] = targets[j], targets[i] })
		for _, t := range targets[:min(len(targets), maxProbes)] {
			probes.Go(func() { p.probe(ctx, t) })
		}
		if !wake.Wait(ctx, beat.After(probeInterval)) {
			return
		}
	}
}

// update evaluates the partition. It returns the nodes that may be probed now, and
// whether a partition has begun or ended.
func (p *Prober) update(members []Member, now time.Time) (targets []target, changed bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.lastTick = now
	// If a node has just stopped answering, the same event may have cut off others.
	// They are probed before their frames are late.
	probeEarly := p.probeEarly
	p.probeEarly = false
	probes := make(map[string]Probes)
	for i := range members {
		m := &members[i]
		m.Probes = p.probes[m.Name]
		silence := now.Sub(m.lastReached())
		reachedRecently := silence <= max(2*m.Lease, answerValidity)
		if reachedRecently && m.Probes.Failures > 0 {
			p.probeEarly = true
		}
		mayBeCutOff := probeEarly && silence > m.Lease/3
		if !mayBeCutOff && !m.isLate(now) {
			continue
		}
		probes[m.Name] = m.Probes
		// About maxProbes nodes of the cluster exchange frames with a node that is back.
		// If all of them did, it would be overloaded.
		exchange := rand.N(len(members)) < maxProbes
		needsProbe := reachedRecently && !m.hasJustAnswered(now)
		if exchange || needsProbe {
			targets = append(targets, target{name: m.Name, exchange: exchange})
		}
	}
	p.probes = probes
	wasPartitioned := len(p.partition.OtherSide) > 0
	p.partition = Evaluate(p.Self, members, now)
	isPartitioned := len(p.partition.OtherSide) > 0
	return targets, isPartitioned != wasPartitioned
}

// probe pings a node, and exchanges frames with it if it answers.
func (p *Prober) probe(ctx context.Context, t target) {
	pingCtx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	err := p.Ping(pingCtx, t.name)
	p.recordProbe(t.name, err)
	if err == nil && t.exchange {
		p.Found(ctx, t.name)
	}
}

// recordProbe stores the result of a probe, unless frames of the node have arrived in
// the meantime.
func (p *Prober) recordProbe(node string, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	result, stillLate := p.probes[node]
	if !stillLate {
		return
	}
	// The authority that signs the certificate of a node is derived from its key.
	hasOtherKey := errors.As(err, new(x509.UnknownAuthorityError))
	if err == nil || hasOtherKey {
		p.probes[node] = Probes{LastAnswer: p.Now(), OtherKey: hasOtherKey}
		return
	}
	result.Failures++
	result.OtherKey = false
	result.Refused = errors.Is(err, syscall.ECONNREFUSED)
	p.probes[node] = result
}

// Partition returns the result of the last update. Before the first one, no node is
// reached.
func (p *Prober) Partition() clusterview.Partition {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.partition
}

// WithOtherKey returns the sorted names of the nodes that answer, but have another key than this one.
func (p *Prober) WithOtherKey() (nodes []string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for node, probes := range p.probes {
		if probes.OtherKey {
			nodes = append(nodes, node)
		}
	}
	slices.Sort(nodes)
	return nodes
}

// Pause returns the last pause of this process.
func (p *Prober) Pause() Pause {
	now := p.Now()
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.lastTick.IsZero() && now.Sub(p.lastTick) > maxTickDelay {
		p.pause = Pause{start: p.lastTick, end: now}
		p.lastTick = now
	}
	return p.pause
}

// Package fleet simulates a cluster for benchmarks. Its nodes have the series of real agents, and
// their values change. Two fleets with the same shape have the same values.
package fleet

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/change"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

const (
	version       = "1.0.0"
	controlPlanes = 3 // the first nodes
)

// Shape says what the nodes of a fleet report.
type Shape struct {
	Nodes int // at least one

	Families int // that each node has from the check textfile
	Series   int // of each of these families

	Problems  int  // results of each node that are not OK
	LongTexts bool // whether their reasons are nearly as long as frames allow
}

// Fleet is a simulated cluster. Its methods may be called from several goroutines.
type Fleet struct {
	names map[string]bool // of the recorded samples

	mu    sync.Mutex // guards the content of nodes
	nodes []node
}

type node struct {
	snapshot *health.Snapshot
	random   *rand.Rand
	updated  time.Time // when the snapshot was taken
	member   clusterview.Member
}

// New returns a healthy fleet with this number of nodes, at least one.
func New(nodes int) *Fleet { return Shape{Nodes: nodes}.New() }

// New returns a fleet of this shape.
func (s Shape) New() *Fleet {
	f := &Fleet{nodes: make([]node, s.Nodes), names: map[string]bool{}}
	now := time.Now()
	facts := commonFacts()
	recorded := parseScrape(controlPlaneScrape)
	for i := range f.nodes {
		if i == controlPlanes {
			recorded = parseScrape(workerScrape)
		}
		random := rand.New(rand.NewPCG(uint64(i), 20261121))
		snapshot := &health.Snapshot{Node: nodeName(i), Schema: s.schema(recorded.Schema, i)}
		snapshot.Values = firstValues(snapshot.Schema, recorded.Values, random)
		snapshot.Results = s.problems(snapshot.Node, now.Add(-time.Second), random)
		snapshot.Facts = slices.Concat(facts, ownFacts(i, now), change.ClockReference(snapshot.Results)).Sorted()
		f.addNames(recorded.Schema)
		host := nodeHost(i)
		f.nodes[i] = node{
			snapshot: snapshot,
			random:   random,
			updated:  now,
			member: clusterview.Member{
				State:     clusterview.Alive,
				Gossip:    host + ":7996",
				Transport: host + ":7997",
				Web:       host + ":9797",
				Version:   version,
				Since:     now,
			},
		}
	}
	return f
}

// change gives the nodes from start to end-1 their next values.
func (f *Fleet) change(start, end int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	now := time.Now()
	for i := start; i < end; i++ {
		n := &f.nodes[i]
		next := *n.snapshot
		next.Values = nextValues(next.Schema, next.Values, 1, n.random)
		n.snapshot = &next
		n.updated = now
	}
}

// Next gives one node its next values, and returns them.
func (f *Fleet) Next(node int) health.Snapshot {
	f.change(node, node+1)
	f.mu.Lock()
	defer f.mu.Unlock()
	return *f.nodes[node].snapshot
}

// ChangeAll gives all nodes their next values.
func (f *Fleet) ChangeAll() { f.change(0, len(f.nodes)) }

// Run gives each node new values once in an interval, one node after the other, until ctx ends.
func (f *Fleet) Run(ctx context.Context, interval time.Duration) {
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()
	began := time.Now()
	changes := 0
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		intervals := time.Since(began).Seconds() / interval.Seconds()
		for changes < int(intervals*float64(len(f.nodes))) {
			node := changes % len(f.nodes)
			f.change(node, node+1)
			changes++
		}
	}
}

// View returns the fleet as its first node sees it. All nodes are up.
func (f *Fleet) View() clusterview.View {
	f.mu.Lock()
	defer f.mu.Unlock()
	now := time.Now()
	view := clusterview.View{
		Time:      now,
		Complete:  true,
		Self:      f.nodes[0].snapshot.Node,
		Nodes:     make([]clusterview.Node, len(f.nodes)),
		Partition: clusterview.Partition{Reached: make([]string, len(f.nodes))},
	}
	for i, n := range f.nodes {
		view.Nodes[i] = clusterview.Node{
			Name:     n.snapshot.Node,
			Member:   n.member,
			Snapshot: n.snapshot,
			Age:      now.Sub(n.updated),
			Up:       true,
			OK:       1,
		}
		view.Partition.Reached[i] = n.snapshot.Node
	}
	return view
}

// Has reports whether the nodes have samples with this name. Other samples in a response are about the
// program that responds.
func (f *Fleet) Has(name string) bool { return f.names[name] }

func (f *Fleet) addNames(schema *health.Schema) {
	for _, family := range schema.Families {
		f.names[family.Name] = true
		if family.Type == health.Histogram {
			f.names[family.Name+"_bucket"] = true
			f.names[family.Name+"_sum"] = true
			f.names[family.Name+"_count"] = true
		}
	}
}

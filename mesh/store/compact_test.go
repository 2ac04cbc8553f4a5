package store

import (
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/mesh/frame"
	"github.com/grapevine-mesh/grapevine/test/bench/fleet"
)

// newCompactExchange returns a node that keeps everything, and a compact peer. Both have
// a frame of node "a".
func newCompactExchange(t *testing.T) *exchange {
	t.Helper()
	e := newExchange(t)
	e.peer.SetCompact(true)
	e.publish("a", e.own, e.peer)
	return e
}

// A compact node keeps the results of the others, and all that it needs to publish its
// own frames.
func TestCompactStore(t *testing.T) {
	e := newExchange(t)
	e.publish("a", e.peer)
	e.peer.SetCompact(true)
	e.publish("b", e.peer)
	e.peer.Sweep()
	for _, name := range []string{"a", "b", "own"} {
		if n := held(t, e.peer, name); n.Snapshot.Values != nil || n.Snapshot.Schema != nil || n.OK != 20 {
			t.Errorf("of %s it keeps %+v", name, n.Snapshot)
		}
	}
	if n := held(t, e.peer, "peer"); len(n.Snapshot.Values) != 100 {
		t.Errorf("of itself it keeps %+v", n.Snapshot)
	}
	if d := publish(t, e.peer, 102); len(d.Objects) != 0 {
		t.Errorf("it sends %d objects again", len(d.Objects))
	}
	if len(e.peer.objects) != 5 { // four identities and its own schema
		t.Errorf("it keeps %d objects", len(e.peer.objects))
	}
}

// Each time the members change, a node is told again whether to keep everything.
func TestCompleteStoreRemainsComplete(t *testing.T) {
	e := newExchange(t)
	e.own.SetCompact(false)
	if n := held(t, e.own, "peer"); len(n.Snapshot.Values) != 100 {
		t.Errorf("%+v", n.Snapshot)
	}
}

// A node that keeps everything again fetches the values that it lacks.
func TestCompactStoreBecomesComplete(t *testing.T) {
	e := newCompactExchange(t)
	e.peer.SetCompact(false)
	e.settle()
	diff, ok := e.own.Compare("peer", e.peer.Digest(false))
	if !ok || len(diff.Updates) != 2 {
		t.Fatalf("%v, %d frames", ok, len(diff.Updates))
	}
	diff.Objects = e.own.Find(nil, []frame.Hash{held(t, e.own, "a").Schema, held(t, e.own, "own").Schema}).Objects
	mustApply(t, diff.Delta, e.peer)
	for _, name := range []string{"a", "own"} {
		if n := held(t, e.peer, name); len(n.Snapshot.Values) != 100 {
			t.Errorf("%s: %+v", name, n.Snapshot)
		}
	}
}

// A node that keeps everything refuses frames without values, because it could not pass
// them on.
func TestFrameWithoutValues(t *testing.T) {
	e := newCompactExchange(t)
	e.publish("a", e.peer)
	u := Update{Frame: e.peer.nodes["a"].raw}
	if _, err := e.own.Apply(u, nil); err != ErrOld { //nolint:errorlint // it is not wrapped
		t.Error(err)
	}
	if d := e.peer.Find([]string{"a"}, nil); d.Updates != nil {
		t.Error("a compact node passes on a frame without values")
	}
}

// A compact node fetches only frames with other results, and one in sixteen of the rest.
func TestCompactNodeFetchesChangedResults(t *testing.T) {
	e := newCompactExchange(t)
	for i := range 15 {
		e.publish("a", e.own)
		e.settle()
		if diff, _ := e.own.Compare("peer", e.peer.Digest(false)); len(diff.Updates) != 0 {
			t.Fatalf("frame %d is sent, with the same results", i+2)
		}
	}
	e.publish("a", e.own)
	e.settle()
	diff, _ := e.own.Compare("peer", e.peer.Digest(false))
	if len(diff.Updates) != 1 {
		t.Fatal("the reasons are not refreshed")
	}
	f, err := frame.Parse(diff.Updates[0].Frame, e.clock.Time)
	if err != nil || f.HasValues() {
		t.Errorf("the frame has values: %v", err)
	}
	mustApply(t, diff.Delta, e.peer)

	d := publish(t, e.others["a"], 20) // with a problem
	d.Objects = append(d.Objects, e.own.objects[e.others["a"].identity].raw)
	mustApply(t, d, e.own)
	e.settle()
	if diff, _ := e.own.Compare("peer", e.peer.Digest(false)); len(diff.Updates) != 1 {
		t.Error("changed results are not sent")
	}
}

// A compact node leaves the comparison to its peer. It sends names only if the two know different nodes.
func TestCompactNodeReturnsItsDigest(t *testing.T) {
	e := newCompactExchange(t)
	if diff, _ := e.peer.Compare("own", e.own.Digest(false)); diff.Digest == nil || diff.Digest.Names != nil {
		t.Errorf("with the same nodes: %+v", diff.Digest)
	}
	e.publish("b", e.own)
	if diff, _ := e.peer.Compare("own", e.own.Digest(false)); diff.Digest == nil || len(diff.Digest.Names) != 3 {
		t.Errorf("with different nodes: %+v", diff.Digest)
	}
}

// A compact node is asked for its own frames only, because it lacks the values of others.
func TestCompactNodeIsAskedForItsOwnFrames(t *testing.T) {
	e := newCompactExchange(t)
	publish(t, e.peer, 1)
	e.publish("b", e.peer)
	e.settle()
	diff, _ := e.own.Compare("peer", e.peer.Digest(true))
	if !slices.Equal(diff.Wants, []string{"peer"}) {
		t.Errorf("requests %v", diff.Wants)
	}
}

// A compact node learns from another one how old the newest frames are.
func TestAges(t *testing.T) {
	e := newCompactExchange(t)
	sent := e.clock.Time
	lastSeen := func() time.Duration { return e.clock.Sub(held(t, e.peer, "a").LastSeen) }
	e.clock.advance(10 * time.Second)
	e.publish("a", e.own)
	e.clock.advance(150 * time.Millisecond)
	digest := e.peer.Digest(false)
	diff, _ := e.own.Compare("peer", digest)
	if len(diff.Ages) != 3 || diff.Ages[0] != 2 {
		t.Fatalf("an age of 150 ms is sent as %v", diff.Ages)
	}
	e.peer.SetAges(digest, nil, e.clock.Time)
	e.peer.SetAges(Digest{}, diff.Ages, e.clock.Time)
	e.peer.SetAges(digest, diff.Ages, sent)
	if got := lastSeen(); got != 10*time.Second+150*time.Millisecond {
		t.Errorf("answers to other digests, or older than what is known, change the age to %v", got)
	}
	e.peer.SetAges(digest, diff.Ages, e.clock.Time)
	if got := lastSeen(); got != 200*time.Millisecond {
		t.Errorf("last seen %v ago", got)
	}
	if diff, _ := e.own.Compare("peer", newExchange(t).peer.Digest(true)); diff.Ages != nil {
		t.Errorf("ages are sent to a node that keeps everything: %v", diff.Ages)
	}
}

// heapSize returns the bytes in use on the heap.
func heapSize() int {
	runtime.GC()
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int(m.HeapAlloc)
}

// TestMemory limits what a node holds of each other node. The nodes have the series and facts of the benchmarks.
func TestMemory(t *testing.T) {
	const nodes = 200
	for _, test := range []struct {
		name     string
		compact  bool
		maxBytes int // for each node
	}{
		{name: "complete", maxBytes: 36_000},
		{name: "compact", compact: true, maxBytes: 8500},
	} {
		t.Run(test.name, func(t *testing.T) {
			c := newClock()
			cluster := fleet.New(nodes)
			s := newStore(c, "self", nil)
			s.SetCompact(test.compact)
			publish(t, s, 0)
			before := heapSize()
			for i := range nodes {
				snapshot := cluster.Next(i)
				d, err := newStore(c, snapshot.Node, nil).Publish(snapshot, lease)
				if err != nil {
					t.Fatal(err)
				}
				if test.compact {
					f, err := frame.Parse(d.Updates[0].Frame, c.Time)
					if err != nil {
						t.Fatal(err)
					}
					d.Updates[0].Frame = f.WithoutValues().Raw
				}
				mustApply(t, d, s)
			}
			s.Digest(false)
			each := (heapSize() - before) / nodes
			t.Logf("nodes=%d bytes_a_node=%d", nodes, each)
			if each > test.maxBytes {
				t.Errorf("each node takes %d bytes", each)
			}
			last := cluster.Next(nodes - 1)
			if got := len(held(t, s, last.Node).Snapshot.Facts); got != len(last.Facts) {
				t.Errorf("the store holds %d of the %d facts of %s", got, len(last.Facts), last.Node)
			}
		})
	}
}

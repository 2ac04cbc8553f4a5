package store

import (
	"errors"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/mesh/frame"
)

// Schemas and identities are sent once, and not with each frame.
func TestObjectsAreSentOnce(t *testing.T) {
	s := newStore(newClock(), "s", nil)
	if d := publish(t, s, 1); len(d.Objects) != 2 {
		t.Errorf("%d objects with the first frame", len(d.Objects))
	}
	if d := publish(t, s, 1); len(d.Objects) != 0 {
		t.Errorf("%d objects with the second frame", len(d.Objects))
	}
	if d := publish(t, s, 2); len(d.Objects) != 1 {
		t.Errorf("%d objects with a frame of another schema", len(d.Objects))
	}
}

// What is wrong with the values does not keep the results from the others.
func TestInvalidValues(t *testing.T) {
	for name, spoil := range map[string]func(*health.Snapshot){
		"the name of a metric is not valid": func(s *health.Snapshot) { s.Schema.Families[3].Name = "not a name" },
		"a value is missing":                func(s *health.Snapshot) { s.Values = s.Values[1:] },
	} {
		t.Run(name, func(t *testing.T) {
			c := newClock()
			a, b := newStore(c, "a", nil), newStore(c, "b", nil)
			snapshot := typicalSnapshot(20)
			snapshot.Node = "a"
			spoil(&snapshot)
			d, err := a.Publish(snapshot, lease)
			if err == nil {
				t.Error("no error")
			}
			mustApply(t, d, b)
			if n := held(t, b, "a"); len(n.Problems) != 1 || n.OK != 19 || n.Snapshot.Values != nil {
				t.Errorf("%+v", n)
			}
		})
	}
}

// A node with too many problems sends as many as others accept.
func TestTooManyProblems(t *testing.T) {
	c := newClock()
	a, b := newStore(c, "a", nil), newStore(c, "b", nil)
	var results []health.Result
	for range frame.MaxProblems + 1 {
		results = append(results, health.Result{Status: health.Critical}, health.Result{Status: health.OK, Ignored: true})
	}
	snapshot := health.Snapshot{Node: "a", Schema: &health.Schema{}, Results: results}
	d, err := a.Publish(snapshot, lease)
	if err != nil {
		t.Fatal(err)
	}
	mustApply(t, d, b)
	if got := held(t, b, "a").Snapshot.FactsOf(health.Untested).About("further problems").Value; got != "the limit is 1000" {
		t.Errorf("about the omitted problems it says %q", got)
	}
	if n := held(t, b, "a"); len(n.Problems) != frame.MaxProblems || len(n.Ignored) != frame.MaxProblems {
		t.Errorf("%d problems arrive, and %d ignored ones", len(n.Problems), len(n.Ignored))
	}
}

func TestLeave(t *testing.T) {
	c := newClock()
	a, b := newStore(c, "a", nil), newStore(c, "b", nil)
	d := publish(t, a, 1)
	mustApply(t, d, b)
	mustApply(t, a.Leave(), b)
	if !held(t, b, "a").Left {
		t.Error("the other node does not know that a has left")
	}
	if err := apply(b, d); !errors.Is(err, ErrOld) {
		t.Errorf("an old frame of a node that has left: %v", err)
	}
	late, err := a.Publish(typicalSnapshot(1), lease)
	if err != nil || len(late.Updates) != 0 {
		t.Errorf("a snapshot that is published while the node leaves: %d frames, error %v", len(late.Updates), err)
	}
	c.advance(time.Hour + 1)
	b.Sweep()
	if len(b.nodes)+len(b.objects) != 0 {
		t.Errorf("%d nodes and %d objects are left", len(b.nodes), len(b.objects))
	}
}

// What a node reported before it left is kept for its lease, because most nodes only restart.
func TestLastReport(t *testing.T) {
	c := newClock()
	a, b := newStore(c, "a", nil), newStore(c, "b", nil)
	mustApply(t, publish(t, a, 1), b)
	snapshot := held(t, b, "a").Snapshot
	mustApply(t, a.Leave(), b)
	if last := held(t, b, "a").LastReport; last == nil || last.Left || last.Snapshot != snapshot {
		t.Errorf("after it has left: %+v", last)
	}
	c.advance(lease)
	b.Sweep()
	if held(t, b, "a").LastReport == nil {
		t.Error("it is removed before its lease has ended")
	}
	c.advance(1)
	b.Sweep()
	if held(t, b, "a").LastReport != nil {
		t.Error("it is kept after its lease")
	}
}

func TestForget(t *testing.T) {
	c := newClock()
	a, b, gone := newStore(c, "a", nil), newStore(c, "b", nil), newStore(c, "gone", nil)
	mustApply(t, publish(t, gone, 1), a, b)
	if _, err := a.Forget("nobody"); !errors.Is(err, ErrUnknown) {
		t.Errorf("a node that does not exist: %v", err)
	}
	c.advance(lease)
	if _, err := a.Forget("gone"); !errors.Is(err, ErrUp) {
		t.Errorf("a node whose lease has not expired: %v", err)
	}
	c.advance(1)
	tombstone, err := a.Forget("gone")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := a.Forget("gone"); !errors.Is(err, ErrUnknown) {
		t.Errorf("a node that is forgotten already: %v", err)
	}
	mustApply(t, tombstone, b)
	if n := held(t, b, "gone"); !n.Left || n.By != "a" || n.LastReport != nil {
		t.Errorf("the other node holds %+v", n.Head)
	}
	// The node is alive after all.
	if err := apply(gone, tombstone); !errors.Is(err, ErrOwnName) {
		t.Errorf("the node itself: %v", err)
	}
	mustApply(t, publish(t, gone, 1), a, b)
	if held(t, b, "gone").Left {
		t.Error("the node does not come back")
	}
}

func TestForgetNodeThatHasLeft(t *testing.T) {
	c := newClock()
	a, b, gone := newStore(c, "a", nil), newStore(c, "b", nil), newStore(c, "gone", nil)
	mustApply(t, publish(t, gone, 1), a, b)
	mustApply(t, gone.Leave(), a, b)
	tombstone, err := a.Forget("gone")
	if err != nil {
		t.Fatal(err)
	}
	mustApply(t, tombstone, b)
	if n := held(t, b, "gone"); n.By != "a" {
		t.Errorf("the other node holds %+v", n.Head)
	}
}

// Nobody can remove a node that is up for others.
func TestForgetNodeThatIsUp(t *testing.T) {
	c := newClock()
	a, b, up := newStore(c, "a", nil), newStore(c, "b", nil), newStore(c, "up", nil)
	mustApply(t, publish(t, up, 1), a, b)
	c.advance(time.Minute)
	mustApply(t, publish(t, up, 1), b) // a does not receive it
	publish(t, up, 1)
	tombstone, err := a.Forget("up")
	if err != nil {
		t.Fatal(err)
	}
	tombstone.Updates[0].Frame = frame.Sign(frame.Head{
		Node:     "up",
		Version:  frame.Version{Epoch: 1, Number: 100},
		Lease:    time.Second,
		Left:     true,
		By:       "a",
		Identity: a.identity,
	}, nil, c.Time, "test", keyOf("a")).Raw
	if err := apply(b, tombstone); !errors.Is(err, ErrOld) || held(t, b, "up").Left {
		t.Errorf("a node that is up is forgotten: %v", err)
	}
}

package silence

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-kit/log"

	"github.com/grapevine-mesh/grapevine/internal/base/savedfile"
	"github.com/grapevine-mesh/grapevine/internal/base/wake"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
	"github.com/grapevine-mesh/grapevine/mesh/frame"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// testCluster runs books in virtual time. Nodes have names of one letter, and publish their facts every second.
type testCluster struct {
	t     *testing.T
	dir   string
	books map[string]*Book
	stops map[string]func()

	mu      sync.Mutex
	facts   map[string]health.Facts // of the nodes that are up
	changes uint64
	cutOff  string // the nodes on the other side of a partition
}

func (c *testCluster) start(nodes string) {
	for node := range strings.SplitSeq(nodes, "") {
		b := New(Config{
			File: filepath.Join(c.dir, node), Logger: log.NewNopLogger(),
			View: func() clusterview.View { return c.view(node) },
			FactChanges: func() uint64 {
				c.mu.Lock()
				defer c.mu.Unlock()
				return c.changes
			},
		})
		ctx, cancel := context.WithCancel(c.t.Context())
		var parts sync.WaitGroup
		parts.Go(func() { b.Run(ctx) })
		parts.Go(func() {
			for wake.Sleep(ctx, time.Second) {
				c.publish(node, b.Facts().Sorted())
			}
		})
		c.books[node] = b
		c.stops[node] = func() {
			cancel()
			parts.Wait()
		}
	}
}

func (c *testCluster) publish(node string, facts health.Facts) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if before, isUp := c.facts[node]; !isUp || !slices.Equal(before, facts) {
		c.changes++
	}
	c.facts[node] = facts
}

func (c *testCluster) stop(nodes string) {
	for node := range strings.SplitSeq(nodes, "") {
		c.stops[node]()
		delete(c.books, node)
		c.mu.Lock()
		delete(c.facts, node)
		c.mu.Unlock()
	}
}

func (c *testCluster) cut(nodes string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.cutOff = nodes
	c.changes++
}

func (c *testCluster) view(self string) clusterview.View {
	c.mu.Lock()
	defer c.mu.Unlock()
	view := clusterview.View{Self: self}
	for _, node := range slices.Sorted(maps.Keys(c.facts)) {
		isUp := strings.Contains(c.cutOff, node) == strings.Contains(c.cutOff, self)
		view.Nodes = append(view.Nodes, clusterview.Node{Name: node, Up: isUp, Snapshot: &health.Snapshot{Facts: c.facts[node]}})
	}
	return view
}

func (c *testCluster) add(node, reason string, duration time.Duration) {
	_, err := c.books[node].add(terms{What: "cri", Reason: reason}, duration)
	try.Must(c.t, err)
}

// expect waits, and then wants these reasons on all nodes, and facts on this many.
func (c *testCluster) expect(wait time.Duration, reasons string, sharers int) {
	c.t.Helper()
	time.Sleep(wait)
	sharing := ""
	for _, node := range slices.Sorted(maps.Keys(c.books)) {
		var got []string
		for _, s := range c.books[node].Active() {
			got = append(got, s.Reason)
		}
		if strings.Join(got, " ") != reasons {
			c.t.Errorf("%s has the silences %q, want %q", node, got, reasons)
		}
		if len(c.books[node].Facts()) > 0 {
			sharing += node
		}
	}
	if len(sharing) != sharers {
		c.t.Errorf("nodes %q have facts, want %d nodes", sharing, sharers)
	}
}

func TestSpread(t *testing.T) {
	const soon = 30 * time.Second
	for name, steps := range map[string]func(c *testCluster){
		"without silences there is no fact and no file": func(c *testCluster) {
			c.expect(time.Hour, "", 0)
			if files, _ := os.ReadDir(c.dir); len(files) > 0 {
				c.t.Errorf("there are files: %v", files)
			}
		},
		"it spreads, and ends by itself": func(c *testCluster) {
			c.add("c", "first", time.Hour)
			c.expect(time.Hour-time.Second, "first", 1)
			c.expect(10*time.Second, "", 0)
		},
		"all nodes are replaced, and that adds no time": func(c *testCluster) {
			c.add("c", "first", time.Hour)
			for i, old := range "cabd" {
				time.Sleep(150 * time.Second)
				c.stop(string(old))
				c.start("wxyz"[i : i+1])
			}
			c.expect(50*time.Minute-time.Second, "first", 1)
			c.expect(10*time.Second, "", 0)
		},
		"all agents restart at once": func(c *testCluster) {
			c.add("c", "first", time.Hour)
			time.Sleep(10 * time.Minute)
			c.stop("abcd")
			time.Sleep(10 * time.Minute)
			c.start("abd")
			c.expect(40*time.Minute-time.Second, "first", 1)
			time.Sleep(5 * time.Second)
			c.stop("abd")
			c.start("abcd")
			c.expect(soon, "", 0)
		},
		"another node replaces it": func(c *testCluster) {
			c.add("a", "first", time.Hour)
			time.Sleep(soon)
			c.add("d", "second", 3*time.Hour)
			c.expect(soon, "second", 2) // a shares the end of the first
			c.expect(2*time.Hour, "second", 1)
		},
		"a node that was off does not bring back what was ended": func(c *testCluster) {
			c.add("a", "first", 24*time.Hour)
			time.Sleep(soon)
			c.stop("a")
			c.books["d"].end("cri", "")
			c.expect(soon, "", 1)
			c.stop("d")
			time.Sleep(time.Hour)
			c.start("a")
			c.expect(soon, "", 1)
		},
		"both sides of a partition keep it, and an end on one side wins": func(c *testCluster) {
			c.add("a", "first", time.Hour)
			time.Sleep(soon)
			c.cut("cd")
			c.expect(soon, "first", 2)
			c.books["d"].end("cri", "")
			time.Sleep(soon)
			c.cut("")
			c.expect(soon, "", 1)
		},
		"a node without silences has the first name": func(c *testCluster) {
			c.publish("0", nil)
			c.add("c", "first", time.Hour)
			time.Sleep(soon)
			c.stop("c")
			c.start("e")
			c.expect(soon, "first", 1)
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := &testCluster{t: t, dir: t.TempDir(), books: map[string]*Book{}, stops: map[string]func(){}, facts: map[string]health.Facts{}}
				c.start("abcd")
				time.Sleep(2500 * time.Millisecond)
				steps(c)
			})
		})
	}
}

func newBook(t *testing.T) *Book {
	return New(Config{File: filepath.Join(t.TempDir(), "silences.json"), Logger: log.NewNopLogger()})
}

func TestClockThatWasSetBackAddsNoTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := newBook(t).cfg
		saved := map[string]record{"AAAAAAAAAAAA": {terms: terms{What: "cri"}, MillisecondsLeft: 60_000}}
		try.Must(t, savedfile.Save(cfg.File, savedState{Time: time.Now().Add(24 * time.Hour), Silences: saved}))
		if got := New(cfg).Active(); len(got) != 1 || time.Until(got[0].Until) != time.Minute {
			t.Errorf("got %v, want a silence for one minute", got)
		}
	})
}

// The largest silences fit into a frame, and leave half of the room to other facts.
func TestLimits(t *testing.T) {
	b := newBook(t)
	add := func(i int) error {
		_, err := b.add(terms{What: strings.Repeat(`"`, maxName), Node: fmt.Sprintf("%0*d", maxName, i), Reason: strings.Repeat(`\`, maxReason)}, maxDuration)
		return err
	}
	for i := range maxActive {
		try.Must(t, add(i))
	}
	if err := add(maxActive); err == nil {
		t.Error("there is no limit of active silences")
	}
	for range maxEntries - maxActive {
		try.Must(t, add(0))
	}
	if err := add(0); err == nil {
		t.Error("there is no limit of replaced silences")
	}
	if encoded, err := frame.EncodeFacts(b.Facts()); err != nil || len(encoded) > frame.MaxFactsBytes/2 {
		t.Errorf("the facts have %d bytes: %v", len(encoded), err)
	}
}

func TestFactsOfOtherNodesAreChecked(t *testing.T) {
	learn := func(values ...string) int {
		var facts health.Facts
		for i, value := range values {
			facts = append(facts, health.Fact{Name: health.Silence, Subject: fmt.Sprintf("%012d", i), Value: value})
		}
		b := newBook(t)
		b.update(&clusterview.View{Self: "a", Nodes: []clusterview.Node{{Name: "b", Up: true, Snapshot: &health.Snapshot{Facts: facts}}}}, time.Now())
		return len(b.Active())
	}
	const valid = `{"what": "cri", "left_ms": 3600000, "new_field": 1}`
	if got := learn(slices.Repeat([]string{valid}, 500)...); got != 2*maxActive {
		t.Errorf("%d of 500 silences were taken, want %d", got, 2*maxActive)
	}
	for _, value := range []string{
		`no JSON`,
		`{"left_ms": 3600000}`,
		`{"what": "all", "left_ms": 3600000}`,
		`{"what": "cri", "left_ms": -1}`,
		`{"what": "cri", "left_ms": ` + strconv.FormatInt(maxDuration.Milliseconds()+1, 10) + `}`,
		`{"what": "cri", "reason": "\u001b[2J", "left_ms": 3600000}`,
	} {
		if learn(value) > 0 {
			t.Errorf("%s was taken", value)
		}
	}
}

package spread

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
	"github.com/grapevine-mesh/grapevine/mesh/frame"
	"github.com/grapevine-mesh/grapevine/mesh/store"
)

// network connects nodes. A message arrives at once. test/benchmesh measures a
// network with delays and losses.
type network map[string]*node

// node is the Transport and the store.Credentials of one node.
type node struct {
	*Spread
	network
}

// Send implements Transport.
func (n *node) Send(nodes []string, message []byte) {
	for _, name := range nodes {
		if err := n.network[name].Receive(n.cfg.Node, message); err != nil {
			panic(err)
		}
	}
}

// Call implements Transport.
func (n *node) Call(_ context.Context, name string, request []byte) ([]byte, error) {
	return n.network[name].Answer(n.cfg.Node, request)
}

// Reachable implements Transport.
func (*node) Reachable(string) bool { return true }

func keyOf(node string) ed25519.PrivateKey {
	return ed25519.NewKeyFromSeed([]byte(fmt.Sprintf("%-32.32s", node)))
}

// FrameKey implements store.Credentials.
func (*node) FrameKey(name string, identity []byte, _ time.Time) (ed25519.PublicKey, error) {
	if frame.HashOf(identity) != frame.Sum([]byte(name)) {
		return nil, errors.New("the identity of another node")
	}
	return keyOf(name).Public().(ed25519.PublicKey), nil
}

// Signer implements store.Credentials.
func (n *node) Signer() ([]byte, ed25519.PrivateKey) {
	return frame.Compress([]byte(n.cfg.Node)), keyOf(n.cfg.Node)
}

func newNetwork(size int) (network, []string) {
	nodes := network{}
	var names []string
	for i := range size {
		name := fmt.Sprintf("n%02d", i)
		n := &node{network: nodes}
		n.Spread = New(Config{
			Node: name,
			Store: store.New(store.Config{
				Node:        name,
				Cluster:     "test",
				Credentials: n,
				MaxNodes:    100,
				ForgetAfter: time.Hour,
				Now:         time.Now,
			}),
			Transport: n,
			Now:       time.Now,
			Received:  func(string, bool, error) {},
			Repaired:  func(string, error) {},
			Lost:      func() []string { return nil },
		})
		nodes[name] = n
		names = append(names, name)
	}
	for _, n := range nodes {
		n.SetMembers(names)
	}
	return nodes, names
}

// publish sends a frame with a series for each device.
func (n *node) publish(t testing.TB, devices ...string) {
	t.Helper()
	family := health.Family{Name: "v", Type: health.Gauge}
	s := health.Snapshot{Node: n.cfg.Node}
	for i, device := range devices {
		family.Series = append(family.Series, health.Series{Labels: []health.Label{{Name: "device", Value: device}}})
		s.Values = append(s.Values, float64(i))
	}
	s.Schema = &health.Schema{Families: []health.Family{family}}
	if err := n.Publish(s, time.Minute); err != nil {
		t.Fatal(err)
	}
}

// A relay sends a frame on with all that is needed to read it, even if it has received
// several frames of the node since the last flush.
func TestFramesWithinOneFlush(t *testing.T) {
	nodes, names := newNetwork(60)
	publisher := nodes["n07"]
	for _, frames := range [][][]string{
		{{"sda"}},
		{{"sda", "sdb"}, {"sda", "sdb"}},
		{{"sda"}, {"sdb"}},
	} {
		for _, devices := range frames {
			publisher.publish(t, devices...)
		}
		for _, name := range names {
			nodes[name].Flush()
		}
		want, _ := publisher.cfg.Store.Newest()
		for _, name := range names {
			held := nodes[name].cfg.Store.Nodes()
			if len(held) != 1 || held[0].Version != want {
				t.Fatalf("after %v %s holds %+v", frames, name, held)
			}
			if requests := len(nodes[name].requests); requests > 0 {
				t.Fatalf("after %v %s has to send %d requests", frames, name, requests)
			}
		}
	}
}

// A node that holds no frame yet, not even one of itself, gets those of all others in one
// exchange, whoever begins it.
func TestExchangeWithEmptyNode(t *testing.T) {
	for name, exchange := range map[string]func(old, empty *node){
		"the empty node begins": func(old, empty *node) { empty.Exchange(t.Context(), old.cfg.Node) },
		"the other node begins": func(old, empty *node) { old.Exchange(t.Context(), empty.cfg.Node) },
	} {
		t.Run(name, func(t *testing.T) {
			nodes, names := newNetwork(3)
			for _, publisher := range names[:2] {
				nodes[publisher].SetMembers(names[:2])
				nodes[publisher].publish(t, "sda")
			}
			empty := nodes[names[2]]
			exchange(nodes[names[0]], empty)
			if held := len(empty.cfg.Store.Nodes()); held != 2 {
				t.Errorf("it knows %d nodes, want 2", held)
			}
		})
	}
}

// A node that keeps everything sends a compact node only what that lacks: frames of other nodes
// with new results.
func TestExchangeWithCompactNode(t *testing.T) {
	nodes, names := newNetwork(10)
	keepers := names[:9]
	for _, n := range nodes {
		n.SetMembers(keepers)
	}
	keeper, compact := nodes[names[0]], nodes[names[9]]
	compact.cfg.Store.SetCompact(true)
	received := 0
	compact.cfg.Received = func(_ string, _ bool, err error) {
		received++
		if err != nil {
			t.Errorf("a frame is refused: %v", err)
		}
	}
	if _, err := compact.cfg.Store.Publish(health.Snapshot{Node: names[9], Schema: &health.Schema{}}, time.Minute); err != nil {
		t.Fatal(err)
	}
	publishTwice := func(publishers ...string) {
		for range 2 {
			for _, name := range publishers {
				nodes[name].publish(t, "sda")
			}
		}
	}
	for _, test := range []struct {
		name   string
		change func()
		frames int
	}{
		{"it holds only its own frame", func() { publishTwice(keepers...) }, 9},
		{"nothing has changed", func() {}, 0},
		{"there are new frames with the same results", func() { publishTwice(keepers...) }, 0},
		{"a node has left and returned", func() {
			nodes[names[1]].Leave(t.Context())
			publishTwice(names[1])
		}, 1},
	} {
		test.change()
		received = 0
		keeper.Exchange(t.Context(), names[9])
		if received != test.frames {
			t.Errorf("%s: it receives %d frames, want %d", test.name, received, test.frames)
		}
		for _, n := range []*node{keeper, compact} {
			if held := len(n.cfg.Store.Nodes()); held != len(names) {
				t.Errorf("%s: %s knows %d nodes, want %d", test.name, n.cfg.Node, held, len(names))
			}
		}
	}
}

// The size of a cluster has to change by a tenth before other nodes keep the values of all.
func TestSelectKeepers(t *testing.T) {
	const limit = 100
	isLarge := false
	for _, step := range []struct {
		members, keepers int
	}{
		{100, 100},
		{110, 110},
		{111, 6},
		{95, 6},
		{90, 6},
		{89, 89},
		{105, 105},
	} {
		members := map[string]clusterview.Member{}
		for i := range step.members {
			members[fmt.Sprint(i)] = clusterview.Member{
				State:     clusterview.Alive,
				Transport: "192.0.2.1:7997",
				Tags:      map[string]string{ZoneTag: fmt.Sprint(i % 2)},
			}
		}
		var keepers []string
		keepers, isLarge = SelectKeepers(members, limit, isLarge)
		if len(keepers) != step.keepers || !slices.IsSorted(keepers) {
			t.Errorf("%d members have %d keepers, want %d", step.members, len(keepers), step.keepers)
		}
	}
}

// FuzzMessage lets a node that has proved its name send any message. It can change
// nothing but what is known of itself.
func FuzzMessage(f *testing.F) {
	nodes, _ := newNetwork(4)
	for _, name := range []string{"n00", "n01", "n02"} {
		nodes[name].publish(f, name)
	}
	honest, liar := nodes["n01"], nodes["n03"]
	for _, m := range messagesOfLiar(honest, liar.cfg.Node) {
		f.Add(m.encode())
	}
	before := honest.describeOthers(liar.cfg.Node)
	f.Fuzz(func(t *testing.T, b []byte) {
		_ = honest.Receive(liar.cfg.Node, b)
		if answer, err := honest.Answer(liar.cfg.Node, b); err == nil {
			if _, err := parseMessage(answer); err != nil {
				t.Errorf("the answer cannot be read: %v", err)
			}
		}
		if after := honest.describeOthers(liar.cfg.Node); after != before {
			t.Errorf("before: %s\nafter:  %s", before, after)
		}
	})
}

// messagesOfLiar returns messages with which a fuzzer can begin.
func messagesOfLiar(honest *node, liar string) []message {
	digest := honest.cfg.Store.Digest(false)
	digestWithNames := honest.cfg.Store.Digest(true)
	highEpochs := digestWithNames // to raise the epochs of others
	highEpochs.Epochs = []uint64{1 << 60, 1 << 60, 1 << 60}
	tooOld := honest.cfg.Store.Find([]string{"n00"}, nil)
	tooOld.Updates[0].Age = time.Hour
	tombstone := frame.Sign(frame.Head{
		Node:     "n00",
		Version:  frame.Version{Epoch: 1 << 40, Number: 1},
		Lease:    time.Second,
		Left:     true,
		By:       liar,
		Identity: frame.Sum([]byte(liar)),
	}, nil, time.Now(), "test", keyOf(liar))
	return []message{
		{Delta: honest.cfg.Store.Find([]string{"n00", "n01", "n02"}, nil), relayGroups: 1},
		{digest: &digest},
		{digest: &digestWithNames},
		{digest: &highEpochs},
		{Delta: tooOld},
		{
			wantedFrames:  []string{"n00", "n09"},
			wantedObjects: []frame.Hash{digest.Index},
			wantNames:     true,
			ages:          []uint64{1, 2, 3},
		},
		{
			Delta: store.Delta{
				Updates: []store.Update{{Frame: tombstone.Raw}},
				Objects: [][]byte{frame.Compress([]byte(liar))},
			},
			relayGroups: 1,
		},
	}
}

// describeOthers returns what n holds of all nodes but one.
func (n *node) describeOthers(except string) string {
	version, _ := n.cfg.Store.Newest()
	s := fmt.Sprint(version, ": ")
	for _, held := range n.cfg.Store.Nodes() {
		if held.Node != except {
			s += fmt.Sprintf("%s %v %v %v; ", held.Node, held.Version, held.Left, held.LastSeen)
		}
	}
	return s
}

package membership

import (
	"errors"
	"fmt"
	"io"
	"net"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/memberlist"
	"github.com/hashicorp/serf/serf"

	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

// listen returns a Membership that listens on loopback, and the delegate that memberlist
// tells of other nodes.
func listen(t *testing.T, change func(*Config)) (*Membership, memberlist.EventDelegate) {
	t.Helper()
	cfg := Config{
		Node:        "self",
		Version:     "1.0.0",
		Bind:        "127.0.0.1:0",
		Keys:        [][]byte{make([]byte, 32)},
		Tags:        map[string]string{"zone": "a"},
		MaxMembers:  10_000,
		ForgetAfter: time.Hour,
		Now:         time.Now,
		Log:         io.Discard,
		Refused:     func(error) {},
		Changed:     func(map[string]clusterview.Member) {},
	}
	change(&cfg)
	m := &Membership{cfg: cfg, events: make(chan serf.Event, eventQueue)}
	list, err := m.listen()
	if err != nil {
		t.Fatal(err)
	}
	config := m.serfConfig(list, encodeTags(cfg, "0.0.0.0:7997", "0.0.0.0:9797", ""))
	if m.serf, err = serf.Create(config); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = m.Leave() })
	m.advertised = net.JoinHostPort("127.0.0.1", strconv.Itoa(int(m.serf.Memberlist().LocalNode().Port)))
	return m, config.MemberlistConfig.Events
}

// newMember returns a node as memberlist holds it.
func newMember(m *Membership, i int) *memberlist.Node {
	return &memberlist.Node{
		Name: fmt.Sprintf("node-%04d", i),
		Addr: net.IPv4(10, 1, byte(i>>8), byte(i)),
		Port: 7996,
		Meta: append([]byte(nil), m.serf.Memberlist().LocalNode().Meta...),
		PMax: 5,
		DMax: 5,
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

// TestMemory limits what a node holds of each other member: here, in serf, and in
// memberlist.
func TestMemory(t *testing.T) {
	const (
		members  = 5000
		maxBytes = 2000
	)
	m, events := listen(t, func(*Config) {})
	go m.receiveEvents(t.Context(), make(chan struct{}))
	before := heapSize()
	nodes := make([]*memberlist.Node, members)
	for i := range nodes {
		nodes[i] = newMember(m, i)
		events.NotifyJoin(nodes[i])
	}
	m.refresh()
	each := (heapSize() - before) / members
	t.Logf("members=%d bytes_a_member=%d mb=%.1f", len(m.Members()), each, float64(each*members)/1e6)
	if each > maxBytes {
		t.Errorf("each member takes %d bytes", each)
	}
	runtime.KeepAlive(nodes)
}

// More members may join at the same time than serf's queue has room for, while
// this node is busy with those it knows.
func TestManyMembersJoinAtOnce(t *testing.T) {
	busy := make(chan struct{})
	m, events := listen(t, func(c *Config) {
		c.Changed = func(map[string]clusterview.Member) { <-busy }
	})
	go m.Run(t.Context(), nil)
	for i := range 5000 {
		events.NotifyJoin(newMember(m, i))
	}
	close(busy)
}

// Whoever holds a key of the gossip can invent members, but not too many, and only with
// names and tags that are safe to show.
func TestInventedMembers(t *testing.T) {
	refused := 0
	m, _ := listen(t, func(c *Config) {
		c.MaxMembers = 100
		c.Refused = func(error) { refused++ }
	})
	for i := range 1000 {
		_ = m.NotifyMerge([]*serf.Member{{Name: fmt.Sprint("n", i)}})
	}
	if refused != 901 {
		t.Errorf("%d of 1000 are refused", refused)
	}
	for _, name := range []string{"", "a b", "a/2", "a\nlevel=error", "\x1b[2J", "\xff", strings.Repeat("x", 129)} {
		if m.NotifyMerge([]*serf.Member{{Name: name}}) == nil {
			t.Errorf("%.20q is accepted as a name", name)
		}
	}
	member := decodeMember(serf.Member{
		Addr: net.IPv4(192, 0, 2, 1),
		Tags: map[string]string{
			tagVersion:           "1\x1b[2J",
			tagMaintenance:       "\x1b]0;x\a",
			tagOperator + "a\nb": "c\rd",
			tagTransport:         "\n7997",
		},
	})
	if member.Version != "1[2J" || member.Maintenance != "]0;x" || member.Tags["ab"] != "cd" || member.Transport != "192.0.2.1:7997" {
		t.Errorf("tags with control characters are shown as %+v", member)
	}
}

// A stranger who opens many connections does not keep nodes out.
func TestTooManyConnections(t *testing.T) {
	refused := make(chan error, 1000)
	m, _ := listen(t, func(c *Config) { c.Refused = func(err error) { refused <- err } })
	for range maxStreamsPerHost + 1 {
		c, err := net.Dial("tcp", m.Address())
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
	}
	if err := <-refused; !errors.Is(err, errTooManyStreams) {
		t.Error(err)
	}
}

// A stranger cannot make this node read without end.
func TestEndlessConnection(t *testing.T) {
	const limit = 1 << 20
	sender, receiver := net.Pipe()
	defer sender.Close()
	go func() { _, _ = io.Copy(sender, endless{}) }()
	s := &limitedStream{
		Conn:      receiver,
		transport: &limitedTransport{refused: func(error) {}},
		remaining: limit,
	}
	if n, err := io.Copy(io.Discard, s); n != limit || !errors.Is(err, errLongStream) {
		t.Errorf("%d bytes are read, %v", n, err)
	}
}

// endless is a reader that never ends.
type endless struct{}

// Read implements io.Reader.
func (endless) Read(b []byte) (int, error) { return len(b), nil }

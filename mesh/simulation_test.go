package mesh

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-kit/log"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/mesh/frame"
	"github.com/grapevine-mesh/grapevine/mesh/meshtest"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// TestMain creates what package frame shares between all tests, before any of them has a
// virtual time of its own.
func TestMain(m *testing.M) {
	frame.Compress([]byte("x"))
	os.Exit(m.Run())
}

// simulation is a cluster in virtual time on a network in memory.
type simulation struct {
	t           *testing.T
	network     *meshtest.Network
	configure   func(*Config)           // for all nodes; may be nil
	nodes       []*testNode             // in the order in which they were started
	hosts       map[string][]netip.Addr // DNS
	hostsFrom   time.Time               // when DNS begins to answer
	natCard     netip.Addr              // a second address of all hosts: see meshtest.Host.AddNATCard
	stateWrites int                     // see spent
}

// simulate runs a test in virtual time, in parallel with others. configure changes the
// configuration of all nodes; it may be nil.
func simulate(t *testing.T, configure func(*Config), test func(*testing.T, *simulation)) {
	t.Helper()
	t.Parallel()
	simulateAlone(t, configure, test)
}

// simulateAlone is simulate without parallel tests.
func simulateAlone(t *testing.T, configure func(*Config), test func(*testing.T, *simulation)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s := &simulation{t: t, network: meshtest.New(1), configure: configure}
		defer func() {
			for _, n := range s.nodes {
				n.stop()
			}
			time.Sleep(5 * time.Minute) // until the goroutines of serf have ended
		}()
		test(t, s)
	})
}

// simulatedHost implements Network.
type simulatedHost struct {
	*meshtest.Host
	*simulation
}

// Resolve implements Network.
func (h simulatedHost) Resolve(_ context.Context, name string) ([]netip.Addr, error) {
	if addresses := h.hosts[name]; addresses != nil && !time.Now().Before(h.hostsFrom) {
		return addresses, nil
	}
	return nil, &net.DNSError{Err: "no such host", Name: name, IsNotFound: true}
}

// testNode is a node that publishes a snapshot in each interval.
type testNode struct {
	*Mesh
	host       *meshtest.Host
	stop       context.CancelFunc
	ended      chan error // has the result of Run
	log        *logBuffer
	stateSaved time.Time // when the state file was written, as of the last call of spent
}

// start runs a node on a host of its own.
func (s *simulation) start(name string, configure ...func(*Config)) *testNode {
	s.t.Helper()
	i := len(s.nodes) + 1
	return s.startAt(netip.AddrFrom4([4]byte{10, 0, byte(i >> 8), byte(i)}), name, configure...)
}

// startAt runs a node on the host with the given address. All nodes but the first one join
// the host 10.0.0.1.
func (s *simulation) startAt(addr netip.Addr, name string, configure ...func(*Config)) *testNode {
	s.t.Helper()
	n := &testNode{host: s.network.Host(addr), ended: make(chan error, 1), log: &logBuffer{}}
	n.host.AddNATCard(s.natCard)
	cfg := Config{
		Node:            name,
		Cluster:         "test",
		Version:         "1.0.0",
		Bind:            addr.String() + ":7996",
		Transport:       addr.String() + ":7997",
		StateFile:       filepath.Join(s.t.TempDir(), "state.json"),
		PublishInterval: 5 * time.Second,
		StaleAfter:      2 * time.Minute,
		ForgetAfter:     time.Hour,
		MaxNodes:        10_000,
		KeepAll:         1000,
		Network:         simulatedHost{n.host, s},
		Logger:          n.log,
		Registry:        prometheus.NewRegistry(),
	}
	if len(s.nodes) > 0 {
		cfg.Join = []string{"10.0.0.1"}
	}
	if s.configure != nil {
		s.configure(&cfg)
	}
	for _, change := range configure {
		change(&cfg)
	}
	var err error
	n.Mesh, err = New(cfg)
	if err != nil {
		s.t.Fatal(err)
	}
	if err := n.Listen("", ""); err != nil {
		s.t.Fatal(err)
	}
	ctx, stop := context.WithCancel(context.Background())
	n.stop = stop
	s.nodes = append(s.nodes, n)
	go func() { n.ended <- n.Run(ctx) }()
	go n.publishSnapshots(ctx, s.t, len(s.nodes))
	return n
}

func (n *testNode) publishSnapshots(ctx context.Context, t *testing.T, id int) {
	for ctx.Err() == nil {
		if err := n.Publish(newSnapshot(n.cfg.Node, id)); err != nil {
			t.Error(err)
		}
		select {
		case <-ctx.Done():
		case <-n.PublishNow():
		case <-time.After(n.Interval()):
		}
	}
}

// Indexes of the values of newSnapshot.
const (
	valueTime = 1 // Unix time at which the snapshot was made
	valueID   = 2 // tells agents with the same name apart
)

// newSnapshot returns a snapshot with one result. That is critical if the name of the node
// begins with "bad".
func newSnapshot(name string, id int) health.Snapshot {
	result := health.Result{Check: "disk", Subject: "/", Observed: time.Now(), Since: time.Now()}
	if strings.HasPrefix(name, "bad") {
		result.Status = health.Critical
		result.Reason = "the disk of " + name
	}
	return health.Snapshot{
		Node: name,
		Schema: &health.Schema{Version: "1.0.0", Families: []health.Family{
			{Name: "a", Type: health.Gauge, Series: []health.Series{{Labels: []health.Label{{Name: "of", Value: name}}}}},
			{Name: "b_time_seconds", Type: health.Gauge, Series: make([]health.Series, 1)},
			{Name: "id", Type: health.Gauge, Series: make([]health.Series, 1)},
		}},
		Values:  []float64{1, float64(time.Now().Unix()), float64(id)},
		Results: []health.Result{result},
	}
}

// leave stops a node. It tells the others that it leaves.
func (n *testNode) leave() error {
	n.stop()
	return <-n.ended
}

// crash stops a node. The others are not told.
func (n *testNode) crash() {
	n.host.PowerOff()
	n.stop()
}

// describeView returns the nodes that n sees: in "+a +b -c" a and b are up, and c is down.
func (n *testNode) describeView() string {
	var nodes []string
	for _, node := range n.View().Nodes {
		sign := "-"
		if node.Up {
			sign = "+"
		}
		nodes = append(nodes, sign+node.Name)
	}
	return strings.Join(nodes, " ")
}

// awaitView waits until all given nodes see the cluster as described by want: see
// describeView.
func (s *simulation) awaitView(within time.Duration, want string, nodes ...*testNode) {
	s.t.Helper()
	const pollInterval = 100 * time.Millisecond
	began := time.Now()
	ctx, cancel := context.WithTimeout(s.t.Context(), within+pollInterval)
	defer cancel()
	for _, n := range nodes {
		err := try.Every(pollInterval).Wait(ctx, fmt.Sprintf("%s sees %.900s", n.cfg.Node, want), func(context.Context) error {
			if got := n.describeView(); got != want {
				return fmt.Errorf("%.900q", got)
			}
			return nil
		})
		if err != nil {
			s.t.Fatalf("%v\n%s", err, n.log)
		}
	}
	if took := time.Since(began); took > 0 {
		s.t.Logf("%.60q after %v", want, took)
	}
}

// startAll starts nodes, whose names have to be sorted, and waits until all see each other.
func (s *simulation) startAll(names ...string) {
	s.t.Helper()
	for _, name := range names {
		s.start(name)
	}
	s.awaitView(time.Minute, allUp(names), s.nodes...)
}

// nodeNames returns names for n nodes: n00, n01 and so on.
func nodeNames(n int) (names []string) {
	digits := max(2, len(fmt.Sprint(n-1)))
	for i := range n {
		names = append(names, fmt.Sprintf("n%0*d", digits, i))
	}
	return names
}

// allUp returns the description of a view in which all given nodes are up.
func allUp(names []string) string { return "+" + strings.Join(names, " +") }

// logBuffer keeps the end of a log.
type logBuffer struct {
	mu    sync.Mutex
	lines []string
	joins int
}

// Log implements log.Logger.
func (l *logBuffer) Log(keyvals ...any) error {
	const maxLines = 60
	var b strings.Builder
	err := log.NewLogfmtLogger(&b).Log(append([]any{"t", time.Now().Format("04:05.000")}, keyvals...)...)
	l.mu.Lock()
	defer l.mu.Unlock()
	if strings.Contains(b.String(), `msg="join `) {
		l.joins++
	}
	l.lines = append(l.lines, b.String())
	l.lines = l.lines[max(0, len(l.lines)-maxLines):]
	return err
}

// joinAttempts returns how often the node has tried to join another one.
func (l *logBuffer) joinAttempts() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.joins
}

func (l *logBuffer) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Join(l.lines, "")
}

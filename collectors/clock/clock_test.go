package clock

import (
	"context"
	"net/netip"
	"strconv"
	"sync"
	"syscall"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/network/echo"
	"github.com/grapevine-mesh/grapevine/internal/network/neighbours"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// startPeer runs a responder whose clock is shifted, and adds it to the mesh.
func startPeer(t *testing.T, mesh *checktest.Mesh, name string, shift time.Duration) {
	t.Helper()
	r := echo.NewResponder(echo.Config{Node: name, Keys: mesh.EchoKeys, Now: func() time.Time { return time.Now().Add(shift) }})
	if err := r.Listen("127.0.0.1:0"); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { _ = r.Run(ctx) })
	t.Cleanup(func() {
		cancel()
		running.Wait()
	})
	mesh.Others = append(mesh.Others, neighbours.Peer{Name: name, Host: []netip.Addr{r.Addr().Addr()}, Port: r.Addr().Port()})
}

// TestWrongClock has a cluster in which only this node has the right time.
func TestWrongClock(t *testing.T) {
	env := checktest.Env()
	mesh := &checktest.Mesh{Key: []byte("key of the test")}
	for _, name := range []string{"n2", "n3", "n4"} {
		startPeer(t, mesh, name, time.Hour)
	}
	env.Mesh = mesh
	got := checktest.Start(t, Check.Settings(), env).Run(t)
	got.Expect("peers", health.Critical, "test's clock is 60 min behind its peers: the median of n2, n3, n4")
	if got.Verdict("kernel").Subject == "" {
		t.Error("the kernel was not asked")
	}
}

func TestPeers(t *testing.T) {
	ahead := func(offset time.Duration) neighbours.Answer {
		return neighbours.Answer{Answer: echo.Answer{Offset: offset}}
	}
	slow := neighbours.Answer{Answer: echo.Answer{Offset: 50 * time.Second, RTT: 100 * time.Second}}
	silent := neighbours.Answer{Err: context.DeadlineExceeded}
	right := ahead(0)
	for name, c := range map[string]struct {
		answers []neighbours.Answer // of n1, n2, ...
		status  health.Status
		text    string
	}{
		"all agree":               {[]neighbours.Answer{right, right, right}, health.OK, ""},
		"one of three is wrong":   {[]neighbours.Answer{right, ahead(time.Hour), right}, health.OK, "test's clock agrees with the others, but n2's clock is off by 1h0m0s"},
		"two of five are wrong":   {[]neighbours.Answer{ahead(time.Hour), right, right, ahead(time.Hour), right}, health.OK, "n1's clock is off by 1h0m0s, n4's clock"},
		"one of two is wrong":     {[]neighbours.Answer{ahead(-5 * time.Second), right}, health.OK, "n1's clock is off by -5s"},
		"this node is ahead":      {[]neighbours.Answer{ahead(-3 * time.Second), ahead(-3 * time.Second)}, health.Warning, "is 3 s ahead of its peers"},
		"just below the warning":  {[]neighbours.Answer{ahead(time.Second - 1), ahead(time.Second - 1), ahead(time.Second - 1)}, health.OK, ""},
		"warning":                 {[]neighbours.Answer{ahead(time.Second), ahead(time.Second), ahead(time.Second)}, health.Warning, "is 1 s behind its peers"},
		"critical":                {[]neighbours.Answer{ahead(time.Minute), ahead(time.Minute), ahead(time.Minute)}, health.Critical, "is 60 s behind its peers"},
		"one of two nodes":        {[]neighbours.Answer{ahead(time.Hour)}, health.Warning, "behind its peers"},
		"one does not respond":    {[]neighbours.Answer{right, silent, right}, health.OK, ""},
		"none responds":           {[]neighbours.Answer{silent, silent}, health.Unknown, "cannot be compared: no response from n1, n2: no answer within 2 s"},
		"the round trip is long":  {[]neighbours.Answer{slow, slow}, health.OK, ""},
		"a peer at the warning":   {[]neighbours.Answer{right, right, ahead(time.Second)}, health.OK, "n3's clock is off by 1s"},
		"a cluster with one node": {nil, health.OK, ""},
	} {
		t.Run(name, func(t *testing.T) {
			for i := range c.answers {
				c.answers[i].Peer = "n" + strconv.Itoa(i+1)
			}
			run := func(_ context.Context, r *check.Report) error {
				Check.Settings().(*settings).judgePeers(r, "test", c.answers)
				return nil
			}
			got := checktest.Of(run, time.Minute).Run(t)
			if len(c.answers) > 0 {
				if v := got.Expect("peers", c.status, c.text); c.text == "" && v.Reason != "" {
					t.Errorf("reason: %s", v.Reason)
				}
			} else if len(got.Verdicts) > 0 {
				t.Errorf("judged: %+v", got.Verdicts)
			}
		})
	}
}

func TestWithoutThreshold(t *testing.T) {
	s := Check.Settings().(*settings)
	s.Thresholds.Offset = check.Latency{}
	got := checktest.Of(func(_ context.Context, r *check.Report) error {
		s.judgePeers(r, "test", []neighbours.Answer{{Peer: "n1", Answer: echo.Answer{Offset: time.Hour}}})
		return nil
	}, time.Minute).Run(t)
	if v := got.Expect("peers", health.OK); v.Reason != "" {
		t.Errorf("reason: %s", v.Reason)
	}
	got.Has(-3600, "clock_offset_seconds")
}

func TestMedian(t *testing.T) {
	for name, c := range map[string]struct {
		clocks []offset
		want   offset
	}{
		"one":                    {[]offset{{5, 2}}, offset{5, 2}},
		"two, and this node's":   {[]offset{{5, 2}, {7, 1}}, offset{5, 2}},
		"two against each other": {[]offset{{-50, 1}, {50, 1}}, offset{0, 0}},
		"bounds of several":      {[]offset{{5, 1}, {6, 9}, {7, 2}}, offset{6, 3}}, // from 4 to 9
		"two of five are wrong":  {[]offset{{1, 1}, {2, 1}, {3, 1}, {4000, 1}, {5000, 0}}, offset{3, 1}},
		"long round trips":       {[]offset{{0, 100}, {0, 100}, {0, 100}}, offset{0, 100}},
	} {
		if got := findMedian(c.clocks); got != c.want {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

func TestKernel(t *testing.T) {
	for name, c := range map[string]struct {
		clock  kernelClock
		err    error
		status health.Status
		words  string
	}{
		"synchronized":    {kernelClock{true, 20 * time.Millisecond}, nil, health.OK, ""},
		"no time service": {kernelClock{false, 16 * time.Second}, nil, health.Warning, "not synchronized: no time service"},
		"not allowed":     {kernelClock{}, syscall.EPERM, health.Unknown, "allow the agent the system call adjtimex"},
		"not there":       {kernelClock{}, syscall.ENOSYS, health.Unknown, "not implemented"},
	} {
		run := func(_ context.Context, r *check.Report) error {
			judgeKernel(r, func() (kernelClock, error) { return c.clock, c.err })
			return nil
		}
		t.Run(name, func(t *testing.T) { checktest.Of(run, time.Minute).Run(t).Expect("kernel", c.status, c.words) })
	}
}

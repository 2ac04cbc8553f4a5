package neighbours

import (
	"context"
	"errors"
	"net/netip"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/network/echo"
)

func TestSettled(t *testing.T) {
	for name, c := range map[string]struct {
		peer Peer
		want bool
	}{
		"known for a minute": {Peer{Port: 7998, Since: time.Now().Add(-time.Minute)}, true},
		"new":                {Peer{Port: 7998, Since: time.Now()}, false},
		"no responder":       {Peer{Since: time.Now().Add(-time.Minute)}, false},
	} {
		if got := c.peer.Settled(); got != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}

func TestBestAnswer(t *testing.T) {
	slow := echo.Answer{RTT: 2 * time.Second, Offset: time.Second}
	fast := echo.Answer{RTT: time.Millisecond, Offset: time.Millisecond}
	noRoute := errors.New("no route")
	for name, c := range map[string]struct {
		burst   echo.Burst
		err     error
		want    echo.Answer
		wantErr error
	}{
		"the fastest response":    {burst: echo.Burst{Answers: []echo.Answer{slow, fast, slow}}, want: fast},
		"some packets were lost":  {burst: echo.Burst{Answers: []echo.Answer{slow}, Err: syscall.EHOSTUNREACH}, want: slow},
		"no response":             {wantErr: context.DeadlineExceeded},
		"refused":                 {burst: echo.Burst{Err: syscall.ECONNREFUSED}, wantErr: syscall.ECONNREFUSED},
		"this node cannot send":   {err: noRoute, wantErr: noRoute},
		"this node's error first": {burst: echo.Burst{Err: syscall.ECONNREFUSED}, err: noRoute, wantErr: noRoute},
	} {
		got := bestAnswer("n2", c.burst, c.err)
		if got.Peer != "n2" || got.Answer != c.want || !errors.Is(got.Err, c.wantErr) {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

// New nodes are not probed, and one answer is returned for each of the others.
func TestAsk(t *testing.T) {
	r := echo.NewResponder(echo.Config{Node: "n2"})
	if err := r.Listen("127.0.0.1:0"); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { _ = r.Run(ctx) })
	t.Cleanup(func() { cancel(); running.Wait() })

	host := []netip.Addr{r.Addr().Addr()}
	longAgo := time.Now().Add(-time.Hour)
	probing := Probing{Neighbours: 5, Packets: 2, AnswerTimeout: time.Minute}
	answers := probing.Probe(t.Context(), echo.Prober{Node: "n1"}, []Peer{
		{Name: "n2", Host: host, Port: r.Addr().Port(), Since: longAgo},
		{Name: "n3", Host: host, Port: r.Addr().Port(), Since: time.Now()},
	})
	if len(answers) != 1 || answers[0].Peer != "n2" || answers[0].Node != "n2" || answers[0].Err != nil {
		t.Errorf("%+v", answers)
	}
}

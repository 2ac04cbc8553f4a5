package checktest

import (
	"context"
	"net/netip"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/network/echo"
	"github.com/grapevine-mesh/grapevine/internal/network/neighbours"
	"github.com/grapevine-mesh/grapevine/internal/network/probepod"
	"github.com/grapevine-mesh/grapevine/test/netsim"
)

const echoPort = 7998

var echoKey = []byte("all hosts of a test have this key")

// Respond runs an agent's echo responder on a host, and in its probe pods, until stop or the end of the test.
func Respond(t testing.TB, host *netsim.Host, pods ...*probepod.Pod) (stop func()) {
	t.Helper()
	r := echo.NewResponder(echo.Config{Node: host.Name, Keys: func() [][]byte { return [][]byte{echoKey} }})
	if err := host.Do(func() error { return r.Listen(":" + strconv.Itoa(echoPort)) }); err != nil {
		t.Fatal(err)
	}
	responders := []*echo.Responder{r}
	for _, pod := range pods {
		inPod := r.InNetwork(pod.Control)
		if err := inPod.Listen(":" + strconv.Itoa(probepod.Port)); err != nil {
			t.Fatal(err)
		}
		responders = append(responders, inPod)
	}
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	for _, r := range responders {
		running.Go(func() {
			if err := r.Run(ctx); err != nil {
				t.Errorf("responder of %s: %v", host.Name, err)
			}
		})
	}
	stop = func() { cancel(); running.Wait() }
	t.Cleanup(stop)
	return stop
}

// On starts a check on the host self, whose mesh has the others, too. Its Mesh.Others are
// in their order.
func On(t testing.TB, s check.Settings, self *netsim.Host, others ...*netsim.Host) *Remote {
	t.Helper()
	r := &Remote{Node: self.Name, Settings: s, Mesh: Mesh{Key: echoKey}}
	for _, host := range others {
		p := neighbours.Peer{Name: host.Name, Host: []netip.Addr{host.Addr}, Port: echoPort, Gossip: 7996, Since: time.Now().Add(-time.Hour)}
		if host.Overlay.IsValid() {
			p.Overlay = []netip.Addr{host.Overlay}
		}
		r.Mesh.Others = append(r.Mesh.Others, p)
	}
	r.Start(t, self.Command)
	return r
}

// EverySecondRequest drops every second UDP packet of an echo: no other packets have this size.
func EverySecondRequest() func(frame []byte) bool {
	n := 0
	return func(frame []byte) bool {
		if len(frame) < 340 || len(frame) > 420 {
			return false
		}
		n++
		return n%2 == 0
	}
}

package apiserver

import (
	"fmt"
	"net"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// listenAndClose accepts connections and closes them, as the proxy of k3s does if it reaches no server.
func listenAndClose(t *testing.T) net.Listener {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	try.Must(t, err)
	t.Cleanup(func() { _ = listener.Close() })
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			_ = conn.Close()
		}
	}()
	return listener
}

func TestServersBehindProxy(t *testing.T) {
	const (
		k3s  = "/var/lib/rancher/k3s/agent/"
		rke2 = "/var/lib/rancher/rke2/agent/"
	)
	proxy, open := listenAndClose(t).Addr().String(), listenAndClose(t).Addr().String()
	stopped := listenAndClose(t)
	try.Must(t, stopped.Close())
	closed := stopped.Addr().String()
	list := func(url, addresses string) string {
		return fmt.Sprintf(`{"ServerURL": "https://%s", "ServerAddresses": [%s]}`, url, addresses)
	}
	onlyClosed, both := list(open, `"`+closed+`"`), list(closed, `"`+closed+`", "`+open+`"`)
	for name, c := range map[string]struct {
		dir, file, content string
		isUnreached        bool
	}{
		"no server accepts":      {k3s, "k3s-agent", onlyClosed, true},
		"none was ever reached":  {k3s, "k3s-agent", list(closed, ""), true},
		"RKE2":                   {rke2, "rke2-api-server-agent", onlyClosed, true},
		"one server accepts":     {k3s, "k3s-agent", both, false},
		"the list is not valid":  {k3s, "k3s-agent", "{", false},
		"the list has no server": {k3s, "k3s-agent", "{}", false},
	} {
		t.Run(name, func(t *testing.T) {
			s := Check.Settings().(*settings)
			s.Timing = check.Every(time.Minute, 40*time.Second)
			got := checktest.Start(t, s, checktest.Node(t, map[string]string{
				c.dir + "kubelet.kubeconfig":                    kubeconfigFor(proxy),
				c.dir + "etc/" + c.file + "-load-balancer.json": c.content,
			})).Run(t)
			words := "does not answer"
			if c.isUnreached {
				words = "does not reach " + closed + ": connection refused"
			}
			verdict := got.Expect(proxy, health.Critical, words)
			isTold := got.Facts.About(closed).Value == "127.0.0.1"
			if len(verdict.Findings) != 1 || (verdict.Form == fault.Unreached) != c.isUnreached || isTold != c.isUnreached {
				t.Errorf("the verdict is %+v, and the facts are %v", verdict, got.Facts)
			}
		})
	}
}

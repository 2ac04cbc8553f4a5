package nodefiles

import (
	"testing"

	"github.com/grapevine-mesh/grapevine/test/samples"
)

// An etcd service that does not run is checked at the address that a released version has stored.
func TestReleasedServices(t *testing.T) {
	samples.Each(t, "services.json", func(t *testing.T, v samples.Version) {
		node := newNode(t, map[string]string{
			"/etc/systemd/system/multi-user.target.wants/etcd.service": "[Service]\nExecStart=/usr/local/bin/start-etcd\n",
		})
		seen, err := LoadSeen(v.Path(t, "services.json"))
		if err != nil {
			t.Fatal(err)
		}
		node.Seen = seen
		if etcd, err := node.Etcd(); err != nil || etcd.URL != "http://127.0.0.1:12379" {
			t.Errorf("got %+v, %v", etcd, err)
		}
	})
}

package real

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/grapevine-mesh/grapevine/test/netsim"
)

func TestMain(m *testing.M) {
	OwnMounts()
	goleak.VerifyTestMain(m)
}

// Etcd members on this machine and on hosts form a cluster, which faults of the network affect.
func TestEtcdOnHosts(t *testing.T) {
	t.Parallel()
	network := netsim.NeedHosts(t, netsim.HostsOptions{Count: 2, Uplink: true})
	etcd := NeedEtcd(t, EtcdOptions{Members: 3, Place: func(i int) (string, *Host) {
		if i == 0 {
			return network.Gateway().String(), nil
		}
		host := network.Host(i)
		return host.Addr.String(), host
	}})
	write := func() bool {
		client := plainClient()
		client.Timeout = 5 * time.Second
		body := strings.NewReader(`{"key": "YQ==", "value": "YQ=="}`)
		resp, err := client.Post(etcd.Members[0].ClientURL+"/v3/kv/put", "application/json", body)
		if err != nil {
			return false
		}
		_ = resp.Body.Close()
		return resp.StatusCode == http.StatusOK
	}
	await := func(what string, condition func() bool) {
		t.Helper()
		for deadline := time.Now().Add(time.Minute); !condition(); time.Sleep(100 * time.Millisecond) {
			if time.Now().After(deadline) {
				t.Fatalf("not after a minute: %s", what)
			}
		}
	}
	await("the cluster accepts a value", write)

	network.Separate(netsim.Link{Cut: true}, network.Host(1), network.Host(2))
	await("a member alone accepts no value", func() bool { return !write() })
	network.Heal()
	await("the cluster accepts a value again", write)
}

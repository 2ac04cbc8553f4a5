package real

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/grapevine-mesh/grapevine/test/netsim"
	"github.com/grapevine-mesh/grapevine/test/try"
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
	write := func(context.Context) error {
		client := plainClient()
		client.Timeout = 5 * time.Second
		body := strings.NewReader(`{"key": "YQ==", "value": "YQ=="}`)
		resp, err := client.Post(etcd.Members[0].ClientURL+"/v3/kv/put", "application/json", body)
		if err != nil {
			return err
		}
		_ = resp.Body.Close()
		if resp.StatusCode != http.StatusOK {
			return errors.New(resp.Status)
		}
		return nil
	}
	try.Until(t, "the cluster accepts a value", write)

	network.Separate(netsim.Link{Cut: true}, network.Host(1), network.Host(2))
	try.Until(t, "a member alone accepts no value", func(ctx context.Context) error {
		if write(ctx) == nil {
			return errors.New("it accepts one")
		}
		return nil
	})
	network.Heal()
	try.Until(t, "the cluster accepts a value again", write)
}

package kubelet

import (
	"context"
	"net/netip"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/kube"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

// oneHolder is the mesh of the node a, in which another agent reports this.
type oneHolder struct {
	check.Members
	health.Holder
}

func (o oneHolder) View() clusterview.View {
	snapshot := &health.Snapshot{Facts: health.HolderFacts([]health.Holder{o.Holder})}
	return clusterview.View{Self: "a", Nodes: []clusterview.Node{{Name: "c", Up: true, Snapshot: snapshot}}}
}

func TestLeaseAfterFailover(t *testing.T) {
	now := time.Unix(1e9, 0)
	for name, test := range map[string]struct {
		of, from   string
		moved, age time.Duration
		want       health.Status
	}{
		"the kubelet connects again":    {health.APIAddress, "a", 30 * time.Second, 45 * time.Second, health.OK},
		"it has had the time":           {health.APIAddress, "a", 30 * time.Second, reconnectTime, health.Critical},
		"the failover was earlier":      {health.APIAddress, "a", reconnectTime, 45 * time.Second, health.Critical},
		"another node had the address":  {health.APIAddress, "c", 30 * time.Second, 45 * time.Second, health.Critical},
		"a Service's address has moved": {"default/shop", "a", 30 * time.Second, 45 * time.Second, health.Critical},
	} {
		t.Run(name, func(t *testing.T) {
			c := &checker{settings: *Check.Settings().(*settings), env: checktest.Env()}
			c.env.Members = oneHolder{Holder: health.Holder{
				Address: netip.MustParseAddr("10.0.0.100"), Of: test.of, Nodes: []string{"b"}, From: test.from, Since: now.Add(-test.moved),
			}}
			checktest.Of(func(_ context.Context, r *check.Report) error {
				c.judgeLease(r.About("lease", "lease"), kube.LeaseState{Duration: 40 * time.Second, Age: test.age}, now)
				return nil
			}, time.Minute).Run(t).Expect("lease", test.want, "has not been renewed")
		})
	}
}

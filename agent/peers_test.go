package agent

import (
	"testing"

	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

// A node that reports that its address leads elsewhere is not probed there: the results would be
// about another host.
func TestPeerWithWrongAddress(t *testing.T) {
	t.Parallel()
	a := &Agent{}
	for name, test := range map[string]struct {
		result health.Result
		port   uint16
	}{
		"wrong address": {health.Result{Check: "mesh", Subject: "address", Status: health.Warning}, 0},
		"same name":     {health.Result{Check: "mesh", Subject: "name", Status: health.Warning}, 7998},
	} {
		peer := a.peerOf(&clusterview.Node{
			Name:     "n2",
			Up:       true,
			Member:   clusterview.Member{Gossip: "192.0.2.2:7996", Echo: "192.0.2.2:7998"},
			Snapshot: &health.Snapshot{Results: []health.Result{test.result}},
		})
		if peer.Port != test.port {
			t.Errorf("%s: it is probed at port %d", name, peer.Port)
		}
	}
}

func TestDeletedNodeIsNotInCluster(t *testing.T) {
	t.Parallel()
	for maintenance, want := range map[string]bool{"": true, "cordoned": true, "deleted": false} {
		if got := isInCluster(&clusterview.Node{Member: clusterview.Member{Maintenance: maintenance}}); got != want {
			t.Errorf("in the maintenance %q: %v", maintenance, got)
		}
	}
}

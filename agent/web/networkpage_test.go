package web

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/agent/report"
	"github.com/grapevine-mesh/grapevine/agent/web/webtest"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

func TestNetworkPage(t *testing.T) {
	for name, tc := range map[string]struct {
		cluster  webtest.Cluster
		query    string
		contains []string
		lacks    string
	}{
		"healthy": {
			webtest.Cluster{Nodes: 6}, "",
			[]string{"ok Node network Pod network Every node reaches its neighbours", "6 nodes, each probes 4 others", "a-01 0.40 ms"},
			"lose",
		},
		"of pods": {webtest.Cluster{Nodes: 6}, "?of=pods", []string{"ok Pod network Node network"}, "lose"},
		"a deaf node, a broken path and a slow zone": {
			webtest.Cluster{Nodes: 36, Deaf: "b-07", Cut: [2]string{"a-09", "b-05"}, Slow: "eu-1c"}, "",
			[]string{"critical Node network on b-07", "b-07 answers none of the 5 nodes that ask it", "a-09 does not reach b-05", "eu-1c is slow: between it and other zones answers take", "a-09 to b-05: no answer"},
			"Paths that lose packets",
		},
		"a silent node": {webtest.Cluster{Nodes: 6, Silent: "b-01"}, "", []string{"unknown Node network on b-01", "No data arrives from b-01"}, "lose"},
		"one node":      {webtest.Cluster{Nodes: 1}, "", []string{"There is no other node yet"}, "Read a row"},
		"many nodes": {
			webtest.Cluster{Nodes: 300, Deaf: "a-17", Slow: "eu-1c"}, "",
			[]string{"a-17 answers none of the 5 nodes", "eu-1b 100 nodes", "Paths that lose packets", "to a-17 : no answer"},
			"Read a row",
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := request(newHandler(configFor(tc.cluster, "a-01")), "GET", "/network"+tc.query, "Accept", "text/html")
			if size := w.Body.Len(); size > 100_000 {
				t.Errorf("%d bytes", size)
			}
			text := readPage(t, w)
			expectText(t, text, tc.contains, tc.lacks)
		})
	}
}

func TestWhoHoldsVirtualAddresses(t *testing.T) {
	holders := []health.Holder{
		{Address: netip.MustParseAddr("10.9.0.1"), Of: health.APIAddress, Nodes: []string{"a-01"}},
		{Address: netip.MustParseAddr("10.9.0.2"), Of: "<b>/lost"},
	}
	for i := range 500 {
		holders = append(holders, health.Holder{Address: netip.AddrFrom4([4]byte{10, 1, byte(i / 256), byte(i)}), Nodes: []string{"a-01"}})
	}
	cfg := configFor(webtest.Cluster{Nodes: 6}, "a-01")
	view := cfg.View
	cfg.View = func() clusterview.View {
		v := view()
		v.Nodes = slices.Clone(v.Nodes)
		judge := *v.Nodes[3].Snapshot
		judge.Facts = slices.Concat(judge.Facts, health.HolderFacts(holders)).Sorted()
		v.Nodes[3].Snapshot = &judge
		return v
	}
	page := readPage(t, request(newHandler(cfg), "GET", "/network", "Accept", "text/html"))
	expectText(t, page, []string{"Virtual addresses No node holds 10.9.0.2 (", "a-01 holds 10.9.0.1 (API), 10.1.0.0,", "10.1.0.9 and 490 more"}, "10.1.0.10")

	all := diagnosis.Observe(cfg.View())
	node, _ := all.OfNode("a-01")
	const want = "It holds 10.9.0.1 (API), 10.1.0.0, 10.1.0.1, 10.1.0.2 and 497 more\n"
	if _, got, _ := strings.Cut(report.ResultsText(&node), "\n"); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// In a very large cluster, most nodes ask another one for what the page shows.
func TestNetworkPageOfKeeper(t *testing.T) {
	cluster := webtest.Cluster{Nodes: 60, Deaf: "b-07"}
	_, keeper := New(configFor(cluster, "a-02"))
	var dialed atomic.Int32
	cfg := configFor(cluster, "a-01")
	cfg.DialKeeper = func(ctx context.Context) (net.Conn, error) { return dialServer(t, keeper, &dialed)(ctx, "") }
	view := cfg.View
	cfg.View = func() clusterview.View {
		v := view()
		v.Complete = false
		for i := range v.Nodes {
			v.Nodes[i].Snapshot = nil
		}
		return v
	}
	text := request(newHandler(cfg), "GET", "/network").Body.String()
	if !strings.HasPrefix(text, "b-07 answers none of the 5 nodes that ask it\n") || dialed.Load() != 1 {
		t.Errorf("after %d requests: %s", dialed.Load(), text)
	}
}

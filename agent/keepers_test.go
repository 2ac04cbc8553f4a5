package agent

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/grapevine-mesh/grapevine/test/try"
)

// seriesOf lists the series in a text exposition, without their values.
func seriesOf(body string) []string {
	var series []string
	for line := range strings.Lines(body) {
		if strings.HasPrefix(line, "#") {
			continue
		}
		if valueStart := strings.LastIndexByte(line, ' '); valueStart > 0 {
			series = append(series, line[:valueStart])
		}
	}
	slices.Sort(series)
	return series
}

// In a large cluster only the keepers have the metrics of all nodes. The other agents return these
// metrics, too, even if other nodes are down.
func TestCompactNodeAnswersForAll(t *testing.T) {
	t.Parallel()
	agents := map[string]*running{}
	var seed string
	for i := range 6 {
		cfg, logs := testConfig(t, fmt.Sprint("n", i))
		cfg.Mesh.KeepAll = 1
		if seed != "" {
			cfg.Mesh.Join = []string{seed}
		}
		agents[cfg.Node] = start(t, cfg, logs)
		seed = agents[cfg.Node].mesh.GossipAddr()
	}
	waitForRoles := func() (keepers, others []*running) {
		try.Until(t, "three keepers", func(context.Context) error {
			keepers, others = nil, nil
			for _, a := range agents {
				if a.mesh.IsKeeper() {
					keepers = append(keepers, a)
				} else {
					others = append(others, a)
				}
			}
			if len(keepers) != 3 || len(others) != len(agents)-3 {
				return fmt.Errorf("%d keepers and %d others of %d agents", len(keepers), len(others), len(agents))
			}
			return nil
		})
		return keepers, others
	}
	// waitForSameSeries waits until each of the others returns the same series as one of the keepers.
	waitForSameSeries := func(keepers, others []*running) {
		t.Helper()
		var seriesOfAll []string
		for name := range agents {
			seriesOfAll = append(seriesOfAll, `grapevine_node_up{node="`+name+`"} 1`, `grapevine_node_boot_timestamp_seconds{node="`+name+`"} `)
		}
		for _, other := range others {
			try.Until(t, other.cfg.Node+" has the series of a keeper", func(context.Context) error {
				if err := other.shows("/metrics", append(seriesOfAll, `grapevine_mesh_scrape_complete{node="`)...); err != nil {
					return err
				}
				_, got := other.get("/metrics")
				var diff string
				for _, keeper := range keepers {
					_, want := keeper.get("/metrics")
					if diff = cmp.Diff(seriesOf(want), seriesOf(got)); diff == "" {
						return nil
					}
				}
				return fmt.Errorf("%s answers as no keeper does (-keeper +other):\n%s", other.cfg.Node, diff)
			})
		}
	}
	keepers, others := waitForRoles()
	waitForSameSeries(keepers, others)
	others[0].await(t, "/api/v1/status", `"known":6,"up":6`)

	// When all keepers stop, others take their place.
	for _, a := range keepers {
		if err := a.stop(); err != nil {
			t.Error(err)
		}
		delete(agents, a.cfg.Node)
	}
	cfg, logs := testConfig(t, "late")
	cfg.Mesh.KeepAll = 1
	cfg.Mesh.Join = []string{others[0].mesh.GossipAddr()}
	agents["late"] = start(t, cfg, logs)
	keepers, others = waitForRoles()
	waitForSameSeries(keepers, others)
}

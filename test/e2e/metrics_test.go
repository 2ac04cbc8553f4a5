package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/grapevine-mesh/grapevine/test/need"
	"github.com/grapevine-mesh/grapevine/test/promql"
	"github.com/grapevine-mesh/grapevine/test/real"
)

// expectSharedSeries fails the test if a node shares more than limit series. All other nodes
// store them.
func expectSharedSeries(t *testing.T, a *real.Agent, node string, limit int) {
	t.Helper()
	families, err := a.Scrape(t.Context(), "/metrics?node="+node)
	if err != nil {
		t.Fatal(err)
	}
	seriesByFamily := map[string]int{}
	total := 0
	for name, family := range families {
		for _, metric := range family.GetMetric() {
			seriesByFamily[name] += 1 + len(metric.GetHistogram().GetBucket())
		}
		total += seriesByFamily[name]
	}
	if total > limit {
		t.Errorf("%s shares %d series, at most %d are intended: %v", node, total, limit, seriesByFamily)
	}
}

// expectDocumentedMetrics fails the test if docs/metrics.md lacks a metric of an agent, or if
// promtool finds a mistake in them.
func expectDocumentedMetrics(t *testing.T, a *real.Agent) {
	t.Helper()
	documented := promql.Metrics(t)
	for _, path := range []string{"/metrics", "/metrics/local"} {
		families, err := a.Scrape(t.Context(), path)
		if err != nil {
			t.Fatal(err)
		}
		for name := range families {
			if strings.HasPrefix(name, "grapevine_") && documented[name] == nil {
				t.Errorf("docs/metrics.md lacks %s", name)
			}
		}
		promtool := exec.Command("/bin/sh", "-c", `curl -s "$1" | "$2" check metrics`, "sh", a.URL+path, need.Program(t, "promtool"))
		if out, err := promtool.CombinedOutput(); err != nil || len(out) > 0 {
			t.Errorf("promtool check metrics on %s: %v\n%s", path, err, out)
		}
	}
}

// queriesWithoutData matches queries of dashboards that may have no result in this cluster.
var queriesWithoutData = regexp.MustCompile(strings.Join([]string{
	// Kubelets are only tried beside an API server that runs as a static pod or a service.
	"_unreachable_kubelets",
	// The cluster has no Docker, no other etcd members and no certificates for agents, and
	// all agents have the same clock.
	"_docker_", "_clock_", `"clock"`, "_etcd_peer_", "_mesh_certificate_expiry",
	// It has no virtual addresses.
	"_traffic_",
	// These are about problems that may not occur.
	"_node_maintenance", "_kernel_", "_mesh_refused_total", "_apiserver_check_failed", "_etcd_alarm_active", "_time_to_full_",
	"_loss_ratio.* > 0", "_total.* > 0$", "_service_proxy_up.* == 0",
}, "|"))

// expectDataInDashboards waits until all queries of the dashboards have had a result. The
// Prometheus scrapes the first agent for the whole cluster, and each agent for itself.
func expectDataInDashboards(t *testing.T, agents ...*real.Agent) {
	t.Helper()
	var targets []string
	for _, a := range agents {
		targets = append(targets, strings.TrimPrefix(a.URL, "http://"))
	}
	prometheus := real.NeedPrometheus(t, fmt.Sprintf(`
global: {scrape_interval: 1s}
scrape_configs:
  - {job_name: any, static_configs: [{targets: [%q]}]}
  - {job_name: every, metrics_path: /metrics/local, static_configs: [{targets: [%s]}]}
`, targets[0], strings.Join(targets, ", ")))
	pending := readDashboardQueries(t)
	poll.Until(t, "all panels of the dashboards have data", func(ctx context.Context) error {
		for panel, query := range pending {
			result, err := prometheus.Query(ctx, query)
			if err != nil {
				return fmt.Errorf("%s: %w", panel, err)
			}
			if len(result) > 0 {
				delete(pending, panel)
			}
		}
		if len(pending) > 0 {
			return fmt.Errorf("these have no data:\n%s", strings.Join(slices.Sorted(maps.Keys(pending)), "\n"))
		}
		return nil
	})
}

// readDashboardQueries returns the queries of all dashboards by "FILE, PANEL QUERY".
func readDashboardQueries(t *testing.T) map[string]string {
	t.Helper()
	files, err := filepath.Glob("../../dashboards/*.json")
	if err != nil || len(files) == 0 {
		t.Fatal("no dashboards found: ", err)
	}
	variables := strings.NewReplacer("$__rate_interval", "70s", "$__range", "7d", "$cluster", ".*", "$node", ".*")
	queries := map[string]string{}
	for _, file := range files {
		var dashboard struct {
			Panels []struct {
				Title   string
				Targets []struct{ RefID, Expr string }
			}
		}
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if err := json.Unmarshal(text, &dashboard); err != nil {
			t.Fatal(err)
		}
		for _, panel := range dashboard.Panels {
			for _, target := range panel.Targets {
				if queriesWithoutData.MatchString(target.Expr) {
					continue
				}
				name := fmt.Sprintf("%s, %s %s", filepath.Base(file), panel.Title, target.RefID)
				queries[name] = variables.Replace(target.Expr)
			}
		}
	}
	return queries
}

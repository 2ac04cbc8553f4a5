package cluster

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/grapevine-mesh/grapevine/internal/health"
)

func liveMiB() float64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return float64(stats.HeapAlloc) / (1 << 20)
}

// largeCluster has 1,000 nodes, 3,000 Deployments, 30,000 pods and 10 MB of metrics.
func largeCluster(unscheduled int) *generated {
	objects := map[string][]string{}
	add := func(resource, object string, size int) {
		padding := `"metadata": {"annotations": {"a": "` + strings.Repeat("x", size) + `"}, `
		objects[resource] = append(objects[resource], strings.Replace(object, `"metadata": {`, padding, 1))
	}
	for i := range 1000 {
		add("nodes", nodeJSON(fmt.Sprint("node-", i), ""), 12_000)
	}
	for i := range 3000 {
		add("deployments", workloadJSON(fmt.Sprint("team-", i), ""), 5000)
	}
	for i := range 30_000 {
		spec := ""
		if i >= unscheduled {
			spec = `, "nodeName": "node-1"`
		}
		add("pods", podJSON(fmt.Sprint("team-", i), spec), 4000)
	}
	return &generated{objects: objects, texts: map[string]string{"metrics": strings.Repeat("other_bucket{le=\"1\"} 100\n", 400_000)}}
}

// BenchmarkLargeCluster measures a run after the lists are complete. It also reports the requests until then, and
// the most memory that the check has held between runs.
func BenchmarkLargeCluster(b *testing.B) {
	for _, unscheduled := range []int{0, 30_000} {
		b.Run(fmt.Sprint("unscheduled=", unscheduled), func(b *testing.B) {
			server := serve(b, largeCluster(unscheduled))
			base := liveMiB()
			a := startAgent(b, emptyNode(b), server.kubeconfig, noon)
			held := 0.0
			for isPending := true; isPending; {
				isPending = a.runs(b, 1).Pending
				held = max(held, liveMiB()-base)
			}
			first := server.requests.Swap(0)
			for b.Loop() {
				seen := a.runs(b, 1)
				seen.Has(float64(min(unscheduled, maxKept+maxSpare)), "unschedulable_pods")
				seen.Expect("webhooks", health.OK)
			}
			b.ReportMetric(float64(first), "first-requests")
			b.ReportMetric(float64(server.requests.Load())/float64(b.N), "requests/op")
			b.ReportMetric(held, "MiB-held")
			if held > 32 {
				b.Errorf("the check holds %.0f MiB, more than an eighth of the agent's limit", held)
			}
		})
	}
}

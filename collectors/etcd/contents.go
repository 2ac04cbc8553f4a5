package etcd

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/common/model"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/kube"
)

// The metrics of the API server. Before Kubernetes 1.34 it has only oldCountMetric.
const (
	countMetric    = "apiserver_resource_objects"
	sizeMetric     = "apiserver_resource_size_estimate_bytes" // of all objects of a resource
	oldCountMetric = "apiserver_storage_objects"
)

// contentsInterval is the time between two requests for these metrics.
const contentsInterval = 30 * time.Second

// contents names the resource that fills the database. It asks the API server, and so never reads an object.
type contents struct {
	api     *kube.Client // nil without credentials
	asked   time.Time
	samples model.Vector
}

// update asks only while the database is nearly full.
func (c *contents) update(ctx context.Context, now time.Time, isFull bool) {
	if !isFull || c.api == nil {
		c.samples = nil
		return
	}
	if now.Sub(c.asked) < contentsInterval {
		return
	}
	c.asked = now
	ctx, cancel := check.Part(ctx, 0.8)
	defer cancel()
	if samples, err := c.api.Metrics(ctx, countMetric, sizeMetric, oldCountMetric); err == nil {
		c.samples = samples
	}
}

// describeLargest continues a finding about a database of which inUse bytes are in use. It may be empty.
func describeLargest(samples model.Vector, inUse float64) string {
	counts := map[string]float64{}
	sizes := map[string]float64{}
	for _, sample := range samples {
		resource := strings.TrimSuffix(string(sample.Metric["resource"]+"."+sample.Metric["group"]), ".")
		switch {
		case sample.Value <= 0: // -1 means that it is not known
		case sample.Metric[model.MetricNameLabel] == sizeMetric:
			sizes[resource] = float64(sample.Value)
		default:
			counts[resource] = float64(sample.Value)
		}
	}
	if len(counts) == 0 {
		return ""
	}
	largest := slices.MaxFunc(slices.Sorted(maps.Keys(counts)), func(a, b string) int {
		return cmp.Or(cmp.Compare(sizes[a], sizes[b]), cmp.Compare(counts[a], counts[b]))
	})
	count := counts[largest]
	if sizes[largest] == 0 {
		return fmt.Sprintf(". The most numerous resource is %s, with %.0f objects", largest, count)
	}
	if sizes[largest] < inUse/4 { // the estimates are out of date, or old revisions fill the database
		return ""
	}
	return fmt.Sprintf(". The largest resource is %s, with about %s in %.0f objects", largest, text.Size(sizes[largest]), count)
}

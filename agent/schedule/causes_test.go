package schedule

import (
	"maps"
	"slices"
	"testing"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/fault"
)

func TestCauseFinders(t *testing.T) {
	disk := &check.Fault{Name: "disk", Level: fault.Ground}
	etcd := &check.Fault{Name: "etcd", Level: fault.Cluster}
	quorum := &check.Fault{Name: "quorum", Level: fault.Cluster, Uses: []fault.Use{{Fault: "etcd"}}}
	api := &check.Fault{Name: "api", Level: fault.Cluster, Uses: []fault.Use{{Fault: "etcd"}}}
	got := findCauseFinders([]check.Check{
		{Name: "disk", Faults: []*check.Fault{disk}},
		{Name: "etcd", Faults: []*check.Fault{etcd, quorum}},
		{Name: "api", Faults: []*check.Fault{api}},
	})
	want := map[fault.Name][]string{"etcd": {"disk"}, "quorum": {"disk"}, "api": {"disk", "etcd"}}
	if !maps.EqualFunc(got, want, slices.Equal) {
		t.Errorf("got %v, want %v", got, want)
	}
}

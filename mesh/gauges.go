package mesh

import (
	"cmp"
	"strings"

	"github.com/cespare/xxhash/v2"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

// registerGauges exports how this node sees the mesh.
func (m *Mesh) registerGauges() {
	local := promauto.With(m.cfg.Registry)
	shared := promauto.With(cmp.Or(m.cfg.Shared, m.cfg.Registry))

	shared.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "grapevine_mesh_partition_members_known",
		Help: "Nodes that this node knows and that have not left, itself included.",
	}, func() float64 {
		p := m.prober.Partition()
		return float64(len(p.Reached) + len(p.OtherSide) + len(p.Down))
	})
	shared.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "grapevine_mesh_partition_members_reached",
		Help: "Nodes that this node reaches, itself included.",
	}, func() float64 { return float64(len(m.prober.Partition().Reached)) })
	shared.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "grapevine_mesh_partition_members_other_side",
		Help: "Nodes that were lost at the same time: the other side of a partition.",
	}, func() float64 { return float64(len(m.prober.Partition().OtherSide)) })
	shared.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "grapevine_mesh_partition_view_hash",
		Help: "Hash of the names of the nodes that this node reaches: the same on nodes that reach the same ones.",
	}, func() float64 {
		hash := xxhash.Sum64String(strings.Join(m.prober.Partition().Reached, "/"))
		return float64(hash >> 32) // a float64 holds 53 bits exactly
	})
	for _, state := range []clusterview.MemberState{clusterview.Alive, clusterview.Failed, clusterview.Left} {
		local.NewGaugeFunc(prometheus.GaugeOpts{
			Name:        "grapevine_mesh_members",
			Help:        "Members of the gossip, by state.",
			ConstLabels: prometheus.Labels{"state": string(state)},
		}, func() float64 { return float64(m.countMembers(state)) })
	}
	shared.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "grapevine_mesh_keeper",
		Help: "Whether this node keeps the values of all nodes. In a large cluster only some do.",
	}, func() float64 { return health.BoolValue(m.IsKeeper()) })
	local.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "grapevine_mesh_frame_bytes",
		Help: "Size of this node's newest frame.",
	}, func() float64 {
		_, size := m.store.Newest()
		return float64(size)
	})
	if m.cfg.Certificates != nil {
		shared.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "grapevine_mesh_certificate_expiry_timestamp_seconds",
			Help: "When the certificate of this node expires, or the first authority above it.",
		}, func() float64 { return float64(m.credentials.Expires().Unix()) })
	}
}

func (m *Mesh) countMembers(state clusterview.MemberState) (n int) {
	for _, member := range m.members() {
		if member.State == state {
			n++
		}
	}
	return n
}

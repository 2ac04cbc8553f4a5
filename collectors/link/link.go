// Package link checks this node's own end of the network: its devices, and its connection
// tracking table.
package link

import (
	"context"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
)

var (
	metrics          = check.MetricsOf("link")
	hasCarrier       = metrics.Gauge("carrier", "Whether the device is switched on and has a carrier. Physical devices and those of the default route, 16 at most.", "device").Share()
	damagedPackets   = metrics.Counter("errors_total", "Damaged packets, received and sent.", "device").Share()
	conntrackEntries = metrics.Gauge("conntrack_entries", "Connections in the kernel's connection tracking table.")
	conntrackLimit   = metrics.Gauge("conntrack_entries_limit", "Connections that the table can hold.")
)

// Check is the declaration.
var Check = check.Check{
	Name:     "link",
	Measures: "this node's own end of the network: its devices and its connection tracking table",
	Why:      "Without a carrier the node is cut off. Damaged packets make everything slow. If the connection tracking table is full, new connections fail.",
	Subject:  "`link` and a device; `conntrack table`",
	Faults:   []*check.Fault{fault.LinkKind},
	Metrics:  metrics,
	Settings: func() check.Settings {
		return &settings{
			Timing: check.Every(10*time.Second, 5*time.Second),
			Thresholds: thresholds{
				LinkErrors:            check.Ratio{Warning: 0.01, Critical: 0.1},
				CarrierChanges:        check.Count{Warning: 4},
				Conntrack:             check.Ratio{Warning: 0.8, Critical: 0.95},
				ConntrackDrops:        check.Count{Warning: 1, Critical: 100},
				ConntrackInsertFailed: check.Count{Warning: 10},
			},
		}
	},
}

type settings struct {
	check.Timing `yaml:",inline"`
	Thresholds   thresholds `yaml:"thresholds"`
}

type thresholds struct {
	// LinkErrors is the ratio of damaged packets of a device within a minute. 1 % is the limit
	// of node_exporter's mixin (NodeNetworkReceiveErrs, NodeNetworkTransmitErrs).
	LinkErrors check.Ratio `yaml:"link_errors"`
	// CarrierChanges within ten minutes: a cable that is replaced causes two.
	CarrierChanges check.Count `yaml:"carrier_changes"`
	// Conntrack is the ratio of the connection tracking table in use. When it is full, the
	// kernel drops new connections.
	Conntrack check.Ratio `yaml:"conntrack"`
	// ConntrackDrops are packets per second that connection tracking dropped.
	ConntrackDrops check.Count `yaml:"conntrack_drops"`
	// ConntrackInsertFailed are connections per second whose first packet was dropped, as
	// another one of the same connection was faster. DNS lookups of pods then take 5 s.
	ConntrackInsertFailed check.Count `yaml:"conntrack_insert_failed"`
}

type checker struct {
	settings
	files        nodefiles.Files
	uplinks      []string            // devices of the default routes, as last known
	devices      map[string]*history // by name
	drops        check.Increase
	insertFailed check.Increase
}

// Start succeeds on every node. Each run looks for the devices again.
func (s *settings) Start(env *check.Env) (check.Run, error) {
	c := &checker{settings: *s, files: env.Files, devices: map[string]*history{}}
	return func(_ context.Context, r *check.Report) error {
		c.judgeDevices(r)
		c.judgeConntrack(r)
		return nil
	}, nil
}

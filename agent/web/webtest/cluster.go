// Package webtest makes up clusters of any size for tests of the pages. What nodes report has the same form as that
// of real agents.
package webtest

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

// Cluster is a cluster in which each node probes five others. All is well, but for what the fields say.
type Cluster struct {
	Nodes  int
	Deaf   string    // this node answers nobody
	Cut    [2]string // the first node does not reach the second one
	Slow   string    // answers from this zone and to it take long
	Silent string    // no data arrives from this node
	Full   []string  // the disks of these nodes are nearly full
}

// zones are those of all clusters.
var zones = []string{"eu-1a", "eu-1b", "eu-1c"}

// Name returns the name of a node: a-01, a-02, ..., b-01.
func (c Cluster) Name(i int) string {
	perZone := (c.Nodes + len(zones) - 1) / len(zones)
	return fmt.Sprintf("%c-%02d", 'a'+i/perZone, i%perZone+1)
}

func zoneOf(node string) string { return zones[node[0]-'a'] }

// View returns the cluster as its first node sees it.
func (c Cluster) View() clusterview.View {
	view := clusterview.View{Self: c.Name(0), Time: time.Now(), Complete: true}
	for i := range c.Nodes {
		name := c.Name(i)
		n := clusterview.Node{Name: name, Up: true, Age: time.Duration(1+i%5) * time.Second, Snapshot: c.snapshot(i)}
		address := fmt.Sprintf("10.0.%d.%d", i/200, 11+i%200)
		n.Member = clusterview.Member{
			State:     clusterview.Alive,
			Gossip:    address + ":7996",
			Transport: address + ":7997",
			Web:       address + ":9797",
			Version:   "1.4.0",
			Tags:      map[string]string{"zone": zoneOf(name)},
		}
		for range n.Snapshot.OKResults() {
			n.OK++
		}
		if name == c.Silent {
			n.Up = false
			n.Age = 4 * time.Minute
			n.Member.State = clusterview.Failed
			view.Partition.Down = []string{name}
		} else {
			view.Partition.Reached = append(view.Partition.Reached, name)
		}
		view.Nodes = append(view.Nodes, n)
	}
	slices.SortFunc(view.Nodes, func(a, b clusterview.Node) int { return cmp.Compare(a.Name, b.Name) })
	return view
}

// snapshot is what other nodes have of the node with number i.
func (c Cluster) snapshot(i int) *health.Snapshot {
	registry := prometheus.NewRegistry()
	gauge := func(name string, labels ...string) *prometheus.GaugeVec {
		return promauto.With(registry).NewGaugeVec(prometheus.GaugeOpts{Name: "grapevine_" + name}, labels)
	}
	gauge("node_boot_timestamp_seconds").WithLabelValues().Set(float64(time.Now().Add(-19 * 24 * time.Hour).Unix()))
	gauge("node_info", "kernel", "arch", "os", "version").WithLabelValues("6.12.48", "amd64", "Debian GNU/Linux 13", "1.4.0").Set(1)
	snapshot := &health.Snapshot{Node: c.Name(i)}
	status := gauge("check_status", "check", "subject")
	results := c.Results(c.Name(i))
	for _, network := range []string{"host_network", "overlay"} {
		loss := gauge(network+"_loss_ratio", "peer")
		roundTrip := gauge(network+"_round_trip_seconds", "peer")
		for _, to := range c.neighbours(i) {
			if to == c.Silent {
				continue // it is expected to be down
			}
			if c.isLost(snapshot.Node, to) {
				loss.WithLabelValues(to).Set(1)
				results = append(results, lostPath(network, snapshot.Node, to))
				continue
			}
			loss.WithLabelValues(to).Set(0)
			roundTrip.WithLabelValues(to).Set(c.roundTrip(snapshot.Node, to))
		}
	}
	for _, r := range results {
		status.WithLabelValues(r.Check, r.Subject).Set(float64(r.Status))
		if r.Status != health.OK {
			r.Measures = nil // frames do not have them
			snapshot.Results = append(snapshot.Results, r)
		}
	}
	families, err := registry.Gather()
	if err != nil {
		panic(err) // the metrics above are constants
	}
	snapshot.Schema, snapshot.Values = health.FromFamilies("1.4.0", "node", families)
	return snapshot
}

// neighbours are the nodes that the node with number i probes.
func (c Cluster) neighbours(i int) (names []string) {
	for _, distance := range []int{1, 3, 8, 14, 23} {
		to := c.Name((i + distance) % c.Nodes)
		if to != c.Name(i) && !slices.Contains(names, to) {
			names = append(names, to)
		}
	}
	return names
}

func (c Cluster) isLost(from, to string) bool {
	return to == c.Deaf || c.Cut == [2]string{from, to}
}

func lostPath(network, from, to string) health.Result {
	r := health.Result{
		Check: "host-network", Subject: to, Status: health.Critical, Fault: fault.HostNetwork, Since: time.Now().Add(-9 * time.Minute), Observed: time.Now(),
		Reason: from + " cannot reach " + to + ": no response from 10.0.0.9, port 7998",
	}
	if network == "overlay" {
		r.Check = "overlay"
		r.Status = health.Unknown
		r.Fault = fault.Overlay
		r.Reason = "pod network to " + to + " cannot be tested: it does not respond over the host network either"
	}
	return r
}

// roundTrip is different for each path, and always the same.
func (c Cluster) roundTrip(from, to string) float64 {
	hash := fnv.New32()
	fmt.Fprint(hash, from, to)
	seconds := 0.0002 * (1 + float64(hash.Sum32()%100)/100)
	if zoneOf(from) != zoneOf(to) {
		seconds *= 5
		if zoneOf(from) == c.Slow || zoneOf(to) == c.Slow {
			seconds *= 25
		}
	}
	return seconds
}

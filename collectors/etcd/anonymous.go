package etcd

import (
	"bytes"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"

	dto "github.com/prometheus/client_model/go"
	"go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/network/probe"
)

// The metrics that replace the status and the list of members if etcd requires a user for them.
const (
	idMetric         = "etcd_server_id"
	versionMetric    = "etcd_server_version"
	hasLeaderMetric  = "etcd_server_has_leader"
	isLeaderMetric   = "etcd_server_is_leader"
	isLearnerMetric  = "etcd_server_is_learner"
	fileSizeMetric   = "etcd_mvcc_db_total_size_in_bytes"
	sizeInUseMetric  = "etcd_mvcc_db_total_size_in_use_in_bytes"
	revisionMetric   = "etcd_debugging_mvcc_current_revision"
	alarmsMetric     = "etcd_debugging_server_alarms"
	knownPeersMetric = "etcd_network_known_peers"
)

var statusMetrics = []string{
	idMetric, versionMetric, hasLeaderMetric, isLeaderMetric, isLearnerMetric,
	fileSizeMetric, sizeInUseMetric, revisionMetric, alarmsMetric, knownPeersMetric,
}

func isNeededWithoutUser(line []byte) bool {
	name := bytes.TrimPrefix(line, []byte("# TYPE "))
	return isNeeded(line) || slices.ContainsFunc(statusMetrics, func(metric string) bool { return bytes.HasPrefix(name, []byte(metric)) })
}

// metricFamilies are parsed metrics by name.
type metricFamilies map[string]*dto.MetricFamily

func (f metricFamilies) gauge(name string) float64 { return firstSeries(f[name]).GetGauge().GetValue() }

func labelValue(series *dto.Metric, name string) string {
	for _, label := range series.GetLabel() {
		if label.GetName() == name {
			return label.GetValue()
		}
	}
	return ""
}

// labelID returns the ID of a member in a label, or 0.
func labelID(series *dto.Metric, name string) uint64 {
	id, _ := strconv.ParseUint(labelValue(series, name), 16, 64)
	return id
}

// peers returns for each member in a metric whether its value is not 0.
func (f metricFamilies) peers(name string) map[uint64]bool {
	peers := make(map[uint64]bool)
	for _, series := range f[name].GetMetric() {
		if id := labelID(series, "Remote"); id != 0 {
			peers[id] = series.GetGauge().GetValue() != 0
		}
	}
	return peers
}

// readStatusFromMetrics sets what the status would have said, except for the IDs of the cluster and of another leader.
func (m *member) readStatusFromMetrics() {
	f := m.exported.families
	id := labelID(firstSeries(f[idMetric]), "server_id")
	if id == 0 {
		return
	}
	m.id = id
	m.hasLeader = f.gauge(hasLeaderMetric) == 1
	m.status = &clientv3.StatusResponse{
		Header:      &etcdserverpb.ResponseHeader{MemberId: id, Revision: int64(f.gauge(revisionMetric))},
		Version:     labelValue(firstSeries(f[versionMetric]), "server_version"),
		IsLearner:   f.gauge(isLearnerMetric) == 1,
		DbSize:      int64(f.gauge(fileSizeMetric)),
		DbSizeInUse: int64(f.gauge(sizeInUseMetric)),
	}
	if f.gauge(isLeaderMetric) == 1 {
		m.status.Leader = id
	}
	for _, series := range f[alarmsMetric].GetMetric() {
		if series.GetGauge().GetValue() > 0 {
			m.alarms = append(m.alarms, alarm{labelValue(series, "alarm_type"), labelID(series, "server_id")})
		}
	}
}

// members returns a list in which IDs stand for names, and learners look like voters.
func (f metricFamilies) members() (list []*etcdserverpb.Member) {
	isKnown := f.peers(knownPeersMetric)
	for _, id := range slices.Sorted(maps.Keys(isKnown)) {
		if isKnown[id] {
			list = append(list, &etcdserverpb.Member{ID: id, Name: strconv.FormatUint(id, 16)})
		}
	}
	return list
}

// readAlarmFromHealth finds an alarm that the metrics lack, as one from before the last start of the member.
func (m *member) readAlarmFromHealth(ctx context.Context) {
	ctx, cancel := check.Part(ctx, 0.4) // the read needs time, too
	defer cancel()
	response := probe.GetWith(ctx, m.httpClient, strings.TrimSuffix(m.metricsURL, "/metrics")+"/health?serializable=true")
	var answer struct {
		Reason string `json:"reason"`
	}
	if json.Unmarshal(response.Body, &answer) != nil {
		return
	}
	name, isAlarm := strings.CutPrefix(answer.Reason, "ALARM ")
	switch {
	case !isAlarm:
		m.alarms = nil // it was disarmed
	case len(m.alarms) == 0:
		m.alarms = []alarm{{name: name}}
	}
}

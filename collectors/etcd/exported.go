package etcd

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"net/http"
	"slices"
	"time"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"github.com/grapevine-mesh/grapevine/internal/network/probe"
)

// exportedMetrics are the values that this check needs of the metrics that a member exports.
type exportedMetrics struct {
	readAt        time.Time
	walFsync      *dto.Histogram  // seconds; nil if the metrics could not be read
	backendCommit *dto.Histogram  // seconds
	peerConnected map[uint64]bool // by member ID; without peers that were never reached
	leaderChanges float64         // since the member started
	databaseQuota float64         // bytes
	defragmenting bool
	started       time.Time // of its process; zero if not known
	families      metricFamilies
}

// The names of these metrics.
const (
	walFsyncMetric      = "etcd_disk_wal_fsync_duration_seconds"
	backendCommitMetric = "etcd_disk_backend_commit_duration_seconds"
	activePeersMetric   = "etcd_network_active_peers"
	leaderChangesMetric = "etcd_server_leader_changes_seen_total"
	databaseQuotaMetric = "etcd_server_quota_backend_bytes"
	defragmentingMetric = "etcd_disk_defrag_inflight"
	startTimeMetric     = "process_start_time_seconds"
)

var neededMetrics = []string{
	walFsyncMetric, backendCommitMetric, activePeersMetric, leaderChangesMetric, databaseQuotaMetric, defragmentingMetric, startTimeMetric,
}

// isNeeded selects the lines of the needed metrics. To keep and parse all lines every few seconds
// would take most of the CPU time of this check.
func isNeeded(line []byte) bool {
	name := bytes.TrimPrefix(line, []byte("# TYPE "))
	if bytes.HasPrefix(name, []byte("g")) || bytes.HasPrefix(name, []byte("#")) { // most lines: those of gRPC and Go, and help texts
		return false
	}
	return slices.ContainsFunc(neededMetrics, func(metric string) bool { return bytes.HasPrefix(name, []byte(metric)) })
}

// parseMetrics parses the response of a member's metrics endpoint. The result is useful even if
// there is an error: a member that is being defragmented exports no histograms.
func parseMetrics(response probe.Answer) (exportedMetrics, error) {
	if response.Err != nil {
		return exportedMetrics{}, errors.New(response.Why())
	}
	if response.Code != http.StatusOK {
		return exportedMetrics{}, errors.New(response.String())
	}
	parser := expfmt.NewTextParser(model.LegacyValidation)
	families, err := parser.TextToMetricFamilies(bytes.NewReader(response.Body))
	if err != nil {
		return exportedMetrics{}, fmt.Errorf("reading metrics: %w", err)
	}
	parsed := exportedMetrics{
		walFsync:      firstSeries(families[walFsyncMetric]).GetHistogram(),
		backendCommit: firstSeries(families[backendCommitMetric]).GetHistogram(),
		peerConnected: metricFamilies(families).peers(activePeersMetric),
		families:      families,
		leaderChanges: firstSeries(families[leaderChangesMetric]).GetCounter().GetValue(),
		databaseQuota: firstSeries(families[databaseQuotaMetric]).GetGauge().GetValue(),
		defragmenting: bytes.Contains(response.Body, []byte(defragmentingMetric+" 1\n")),
	}
	if seconds := parsed.families.gauge(startTimeMetric); seconds > 0 {
		parsed.started = time.Unix(int64(seconds), 0)
	}
	if parsed.walFsync == nil {
		return parsed, errors.New("the response has no " + walFsyncMetric)
	}
	return parsed, nil
}

// firstSeries returns nil if there is none. The getters of the result work on nil, too.
func firstSeries(family *dto.MetricFamily) *dto.Metric {
	all := family.GetMetric()
	if len(all) == 0 {
		return nil
	}
	return all[0]
}

// latencyWindow is the time over which disk latencies are calculated. With a shorter one, a member
// that seldom writes would alternate between slow and OK.
const latencyWindow = 30 * time.Second

// addToHistory remembers the metrics of this run, and returns those from the beginning of
// latencyWindow.
func (m *member) addToHistory(now time.Time) exportedMetrics {
	m.exported.readAt = now
	m.history = append(m.history, m.exported)
	for len(m.history) > 2 && now.Sub(m.history[1].readAt) >= latencyWindow {
		m.history = m.history[1:]
	}
	return m.history[0]
}

// percentile99 returns the 99th percentile of the observations between two readings of a histogram,
// as PromQL's histogram_quantile calculates it. Of less than 100 observations it is the second slowest,
// because every disk is slow once in a while. It returns false if there are less than two.
func percentile99(now, earlier *dto.Histogram) (seconds float64, ok bool) {
	counts := countBetween(now, earlier)
	if len(counts) == 0 {
		return 0, false
	}
	total := counts[len(counts)-1]
	if total < 2 {
		return 0, false
	}
	rank := min(0.99*total, total-1)
	i := slices.IndexFunc(counts, func(count float64) bool { return count >= rank })
	upperBound := now.GetBucket()[i].GetUpperBound()
	lowerBound := 0.0
	countBelow := 0.0
	if i > 0 {
		lowerBound = now.GetBucket()[i-1].GetUpperBound()
		countBelow = counts[i-1]
	}
	if math.IsInf(upperBound, +1) {
		return lowerBound, true
	}
	positionInBucket := (rank - countBelow) / (counts[i] - countBelow)
	return lowerBound + (upperBound-lowerBound)*positionInBucket, true
}

// countBetween returns the cumulative counts of the buckets for the time between two readings. The
// last one, for +Inf, counts all observations.
func countBetween(now, earlier *dto.Histogram) []float64 {
	before := earlier.GetBucket()
	if now.GetSampleCount() < earlier.GetSampleCount() {
		before = nil // the member has restarted
	}
	var counts []float64
	for i, bucket := range now.GetBucket() {
		count := float64(bucket.GetCumulativeCount())
		if i < len(before) {
			count -= float64(before[i].GetCumulativeCount())
		}
		counts = append(counts, count)
	}
	return counts
}

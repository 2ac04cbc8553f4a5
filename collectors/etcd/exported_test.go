package etcd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/network/probe"
	"github.com/grapevine-mesh/grapevine/test/real"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// A member that is being defragmented responds only to requests for its metrics.
func TestDefragmenting(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/metrics" {
			_, _ = io.WriteString(w, "etcd_server_has_leader 1\netcd_disk_defrag_inflight 1\n")
		}
	}))
	defer server.Close()
	s := patientSettings(new(real.Etcd), nil)
	s.Endpoints = []check.URL{check.URL(server.URL)}
	s.Timeout = 5 * time.Second
	checktest.Start(t, s, checktest.Env()).Run(t).Expect(server.Listener.Addr().String(), health.Warning, "is being defragmented: ")
}

// A slow connection is no reason to look for the metrics elsewhere.
func TestAdviceForMissingMetrics(t *testing.T) {
	const advice = "set metrics_urls"
	for name, test := range map[string]struct {
		answers answers
		advised bool
	}{
		"the endpoint accepts only gRPC": {answers{exportedErr: errors.New("404")}, true},
		"the connection is slow":         {answers{exportedErr: errors.New("no answer within 2 s"), exportsLate: true}, false},
	} {
		checker := checktest.Of(func(_ context.Context, r *check.Report) error {
			judgeResponse(r.About("m", "member"), &member{answers: test.answers})
			return nil
		}, time.Minute)
		got := checker.Run(t).Expect("m", health.Unknown, "does not export its disk latency")
		if strings.Contains(got.Reason, advice) != test.advised {
			t.Errorf("%s: %s", name, got.Reason)
		}
	}
}

// metricsText returns what a member exports after this many fsyncs and leader changes.
func metricsText(fastFsyncs, slowFsyncs, leaderChanges int) string {
	all := fastFsyncs + slowFsyncs
	return fmt.Sprintf(`# TYPE %[1]s histogram
%[1]s_bucket{le="0.256"} %[2]d
%[1]s_bucket{le="1.024"} %[3]d
%[1]s_bucket{le="+Inf"} %[3]d
%[1]s_count %[3]d
# TYPE %[4]s counter
%[4]s %[5]d
`, walFsyncMetric, fastFsyncs, all, leaderChangesMetric, leaderChanges)
}

func TestDiskLatencyAndElections(t *testing.T) {
	c := &checker{thresholds: Check.Settings().(*settings).Thresholds}
	m := &member{host: "m"}
	now := time.Unix(0, 0)
	var fastFsyncs, slowFsyncs, leaderChanges int
	for _, step := range []struct {
		name          string
		after         time.Duration
		leaderChanges int // since the last step, as are the fsyncs
		fastFsyncs    int
		slowFsyncs    int
		want          string
	}{
		{"what was before the first run is not judged", 0, 9, 1000, 100, ""},
		{"one slow fsync is no slow disk", time.Minute, 1, 20, 1, ""},
		{"slow disk", 5 * time.Second, 0, 0, 2, "takes 0.768 s (p99) for a WAL fsync: its disk is slow"},
		{"many elections", time.Minute, 3, 0, 0, "has seen 4 leader changes within 15 min"},
		{"stable again", stableAfter, 0, 1, 0, ""},
		{"another election", time.Minute, 1, 0, 0, "has seen 5 leader changes within 15 min"},
		{"the first elections are long ago", 16 * time.Minute, 1, 0, 0, ""},
	} {
		now = now.Add(step.after)
		fastFsyncs += step.fastFsyncs
		slowFsyncs += step.slowFsyncs
		leaderChanges += step.leaderChanges
		var err error
		m.exported, err = parseMetrics(probe.Answer{Code: http.StatusOK, Body: []byte(metricsText(fastFsyncs, slowFsyncs, leaderChanges))})
		try.Must(t, err)
		checker := checktest.Of(func(_ context.Context, r *check.Report) error {
			subject := r.About("m", "member")
			c.judgeDisk(r, subject, m)
			c.judgeElections(r, subject, m)
			return nil
		}, time.Minute)
		checker.Now = func() time.Time { return now }
		got := checker.Run(t).Verdict("m")
		if !strings.Contains(got.Reason, step.want) || step.want == "" && got.Reason != "" {
			t.Errorf("%s: got %q, want %q", step.name, got.Reason, step.want)
		}
		if strings.Contains(step.want, "disk") && !slices.Equal(got.Findings[0].Blamed, []fault.Suspect{{Fault: fault.EtcdDisk, Where: "m"}}) {
			t.Errorf("%s: blames %v", step.name, got.Findings[0].Blamed)
		}
	}
}

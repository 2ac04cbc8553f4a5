package check

import (
	"strings"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/health"
)

func TestSummaryEndsAtTheColonOfTheFormat(t *testing.T) {
	r := NewReport(time.Now)
	subject := r.About("a", "disk a (xfs)")
	subject.Warning("is slow")
	subject.Critical("has lost %[2]s: %[1]s", "read: I/O error", "port: 1")
	v := r.Close(true).Verdicts[0]
	if v.Summary != "disk a has lost port: 1" || v.Details != "read: I/O error; is slow" {
		t.Errorf("%q and %q", v.Summary, v.Details)
	}
	if want := "disk a (xfs) has lost port: 1: read: I/O error; is slow"; v.Reason != want {
		t.Errorf("the reason is %q, want %q", v.Reason, want)
	}
}

func TestTypedFieldsOfFindings(t *testing.T) {
	began := time.Now().Add(-time.Hour)
	for usage, isExhausted := range map[float64]bool{0.89: false, 0.9: true} {
		r := NewReport(time.Now)
		r.About("a", "disk a").Limit(usage, Ratio{Warning: 0.8}, "is %s full").
			ExhaustedFrom(0.9).
			HarmSince(began).
			Logged(health.LogLine{Text: strings.Repeat("no space\x1b\n", 100)})
		v := r.Close(true).Verdicts[0]
		if v.Exhausted != isExhausted || !v.Harm.Equal(began) {
			t.Errorf("%v: %+v", usage, v.Result)
		}
		if len(v.Log.Text) > 300 || strings.ContainsAny(v.Log.Text, "\x1b\n") {
			t.Errorf("the log line is %q", v.Log.Text)
		}
	}
}

func TestFindingsWithTheSameSummary(t *testing.T) {
	r := NewReport(time.Now)
	s := r.About("n2", "path to n2")
	s.Critical("loses packets: on the host network")
	s.Critical("loses packets: on the pod network")
	if v := r.Close(true).Verdicts[0]; v.Reason != "path to n2 loses packets: on the host network; on the pod network" {
		t.Errorf("reason %q", v.Reason)
	}
}

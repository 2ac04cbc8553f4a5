package schedule

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// An ignored problem is OK at once, and one again when it is no longer ignored.
func TestIgnored(t *testing.T) {
	withSchedule(t, Config{}, func(t *testing.T, s *Schedule) {
		job := newJob(t, "one", &fakeCheck{run: reportStatuses(health.Critical)})
		job.Ignored = []Ignored{{Check: "one", Subject: "a", Reason: "a spare part"}}
		s.SetJobs([]Job{job})
		advance(time.Second)
		wantResults(t, s, "one/a ok: ignored (a spare part), otherwise critical: a is broken")
		want := []health.Result{{Check: "one", Subject: "a", Ignored: true, Reason: s.Results()[0].Reason}}
		ignoreTimes := cmp.FilterValues(func(a, b time.Time) bool { return true }, cmp.Ignore())
		if diff := cmp.Diff(want, s.Results(), ignoreTimes); diff != "" {
			t.Errorf("result (-want +got):\n%s", diff)
		}

		job.Ignored = nil
		s.SetJobs([]Job{job})
		advance(30 * time.Second)
		wantResults(t, s, "one/a critical: a is broken")
	})
}

func TestIgnoredSubjects(t *testing.T) {
	for _, tc := range []struct {
		pattern, subject string
		want             bool
	}{
		{"/", "/", true},
		{"/", "/srv", false},
		{"failed units", "failed units", true},
		{"kube-system/backup-*", "kube-system/backup-28391-x7k2p", true},
		{"kube-system/backup-*", "default/kube-system/backup-1", false},
		{"*", "anything/at all", true},
		{"10.0.0.1:2379", "10.0.011:2379", false}, // a dot is a dot
		{"[::1]:6443", "[::1]:6443", true},
	} {
		ignored := Ignored{Subject: tc.pattern}
		if got := ignored.matches(tc.subject); got != tc.want {
			t.Errorf("%q for %q: %v", tc.pattern, tc.subject, got)
		}
	}
}

// RunOnce ignores the same.
func TestOnceIgnores(t *testing.T) {
	job := newJob(t, "one", &fakeCheck{run: reportStatuses(health.Warning)})
	job.Ignored = []Ignored{{Check: "one", Subject: "*", Reason: "known"}}
	results, _ := RunOnce(t.Context(), check.Env{}, []Job{job})
	if len(results) != 1 || results[0].Status != health.OK || !results[0].Ignored {
		t.Errorf("results %+v", results)
	}
}

func TestOnlyMatchingProblemsAreIgnored(t *testing.T) {
	job := Job{Ignored: []Ignored{{Subject: "spare *"}}}
	results := map[string]health.Result{"spare 1": {Status: health.Critical}, "spare 2": {}, "main": {Status: health.Critical}}
	job.ignoreHarmless(results)
	for subject, r := range results {
		if r.Ignored != (subject == "spare 1") {
			t.Errorf("%s: %+v", subject, r)
		}
	}
}

func TestIncompleteIgnoredIsRefused(t *testing.T) {
	for key, ignored := range map[string]Ignored{
		"check": {Subject: "a", Reason: "b"}, "subject": {Check: "a", Reason: "b"}, "reason": {Check: "a", Subject: "b"},
	} {
		if err := ignored.Validate(); !strings.HasPrefix(fmt.Sprint(err), key+": missing") {
			t.Errorf("without %s: %v", key, err)
		}
	}
}

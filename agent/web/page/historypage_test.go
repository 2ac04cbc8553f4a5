package page

import (
	"net/url"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/agent/history"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

var noon = time.Date(2026, 1, 2, 12, 0, 0, 0, time.UTC)

func TestParseTimeRange(t *testing.T) {
	now := history.EndOfMinute(noon.Add(10 * time.Second))
	for query, want := range map[string]string{
		"":                                 "Jan 1 12:01 to Jan 2 12:01",
		"since=90m":                        "Jan 2 10:31 to 12:01",
		"from=23:00&to=01:00":              "Jan 1 23:00 to Jan 2 01:00",
		"from=12:01":                       "Jan 1 12:01 to Jan 2 12:01",
		"since=2d":                         "Dec 31 12:01 to Jan 2 12:01",
		"from=2026-01-01T10:00":            "Jan 1 10:00 to Jan 2 12:01",
		"from=2026-01-01T10:00:00%2B01:00": "Jan 1 09:00 to Jan 2 12:01",
		"to=2025-12-24&since=2h":           "Dec 23 22:00 to Dec 24 00:00",
		"to=2025-12-24":                    "Dec 23 00:00 to Dec 24 00:00",
	} {
		parameters, err := url.ParseQuery(query)
		if err != nil {
			t.Fatal(err)
		}
		r, err := history.ParseRange(parameters, now, 24*time.Hour)
		if got := timeRange(r).Describe(); err != nil || got != want {
			t.Errorf("%s: %s, %v; want %s", query, got, err, want)
		}
	}
}

// What a silent node has reported last may be over, as grapevine history says, too.
func TestProblemOfSilentNode(t *testing.T) {
	event := history.Event{Kind: history.Group, Span: diagnosis.Span{Status: health.Critical, From: noon.Add(-time.Hour)}, LastKnown: noon.Add(-30 * time.Minute), Nodes: []string{"a"}}
	h := newHistoryPage(timeRange{From: noon.Add(-2 * time.Hour), To: noon}, "", "", pastEvents{event}, noon)
	if row := h.Row(&h.Others[0]); row.When != "11:00 to 11:30 or later" || row.Lasted != "30 min" {
		t.Errorf("%s, %s", row.When, row.Lasted)
	}
}

// Only a time that has a record is called healthy.
func TestGaps(t *testing.T) {
	const day = 24 * time.Hour
	events := pastEvents{{Kind: history.Missing, Subject: "record", Span: diagnosis.Span{From: noon.Add(-9 * day), To: noon.Add(-8 * day)}}}
	for _, tc := range []struct {
		name     string
		from, to time.Duration
		want     string
	}{
		{"recorded", -day, 0, "ok: Nothing was wrong"},
		{"partly recorded", -10 * day, 0, "unknown: Nothing is recorded as wrong"},
		{"deleted", -40 * day, -35 * day, "unknown: Nothing is recorded as wrong"},
		{"tomorrow", day, 2 * day, "unknown: Nothing is recorded as wrong"},
	} {
		h := newHistoryPage(timeRange{From: noon.Add(tc.from), To: noon.Add(tc.to)}, "", "", events, noon)
		if got := h.Worst().String() + ": " + h.Headline(); got != tc.want {
			t.Errorf("%s: got %q, want %q", tc.name, got, tc.want)
		}
	}
}

// Above the headline of one problem stands its own time, and not the chosen one.
func TestHeadlineTime(t *testing.T) {
	ongoing := history.Event{Kind: history.Cause, ID: "etcd", Span: diagnosis.Span{Status: health.Critical, From: noon.Add(-time.Hour)}, Nodes: []string{"a"}}
	ended := ongoing
	ended.To = ended.From.Add(3 * time.Minute)
	silent := ongoing
	silent.LastKnown = ended.To
	unexplained := ended
	unexplained.Kind = history.Group
	again := ongoing
	again.From = noon.Add(-10 * time.Minute)
	again.To = noon.Add(-5 * time.Minute)
	other := again
	other.ID = "kubelet"
	vanished := ended
	vanished.Vanished = true
	for name, tc := range map[string]struct {
		events pastEvents
		want   string
	}{
		"ended":                     {pastEvents{ended}, "Jan 2 11:00 to 11:03 UTC, 3 min"},
		"without a cause":           {pastEvents{unexplained}, "Jan 2 11:00 to 11:03 UTC, 3 min"},
		"ongoing":                   {pastEvents{ongoing}, "since Jan 2 11:00 UTC, 60 min"},
		"silent":                    {pastEvents{silent}, "Jan 2 11:00 to 11:03 UTC or later, 3 min"},
		"vanished":                  {pastEvents{vanished}, "Jan 2 11:00 to 11:03 UTC or later, 3 min"},
		"vanished, back, and ended": {pastEvents{vanished, again}, "Jan 2 11:00 to 11:55 UTC, 8 min (2×)"},
		"twice":                     {pastEvents{ended, again}, "Jan 2 11:00 to 11:55 UTC, 8 min (2×)"},
		"two causes":                {pastEvents{ended, other}, "Jan 1 12:00 to Jan 2 12:00 UTC, 24 h"},
	} {
		h := newHistoryPage(timeRange{From: noon.Add(-24 * time.Hour), To: noon}, "", "", tc.events, noon)
		if got := h.HeadlineTime(); got != tc.want {
			t.Errorf("%s: %q, want %q", name, got, tc.want)
		}
	}
}

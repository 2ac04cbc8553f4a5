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

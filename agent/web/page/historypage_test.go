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

// An agent that was just installed does not know the days before, and one that restarts knows almost all.
func TestGaps(t *testing.T) {
	run := func(from, to time.Duration) history.Event {
		return history.Event{Kind: history.Running, Span: diagnosis.Span{From: noon.Add(from), To: noon.Add(to)}}
	}
	other := history.Event{Kind: history.Cause, Span: diagnosis.Span{From: noon.Add(-9 * time.Hour)}}
	for name, tc := range map[string]struct {
		events pastEvents
		want   int
	}{
		"installed today":                      {pastEvents{run(-8*time.Hour, 0)}, 1},
		"upgraded from a version without runs": {pastEvents{other, run(-8*time.Hour, 0)}, 0},
		"restarted":                            {pastEvents{other, run(-8*time.Hour, -time.Hour), run(-time.Hour+time.Minute, 0)}, 0},
		"stopped for half an hour":             {pastEvents{other, run(-8*time.Hour, -time.Hour), run(-30*time.Minute, 0)}, 1},
	} {
		if got := tc.events.gaps(noon); len(got) != tc.want {
			t.Errorf("%s: %v, want %d", name, got, tc.want)
		}
	}
}

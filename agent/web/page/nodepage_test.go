package page

import (
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// A problem begins with the first run that fails, and its status changes when another one has confirmed that.
func TestNodePageHasTheTimesOfTheStatus(t *testing.T) {
	now := time.Date(2026, 1, 5, 3, 0, 0, 0, time.UTC)
	status := &diagnosis.Status{Time: now, Problems: []diagnosis.Problem{
		{Node: "b", Result: health.Result{Check: "disk", Subject: "/", Status: health.Critical, Since: now.Add(-time.Hour)}},
		{Node: "a", Result: health.Result{Check: "disk", Subject: "/", Status: health.Critical, Began: now.Add(-30 * time.Second), Since: now.Add(-20 * time.Second)}},
	}}
	results := reportedResults("a", &NodeReport{Results: []reportedResult{
		{Check: "disk", Subject: "/", Status: health.Critical, Age: 20},
		{Check: "disk", Subject: "/var", Status: health.OK, Age: 60},
	}}, status)
	if results[0].When != "02:59:30" || results[1].When != "02:59:00" {
		t.Errorf("%+v", results)
	}
}

func TestMeasure(t *testing.T) {
	const day = 24 * 3600
	ratio := func(value float64) health.Measure {
		return health.Measure{Value: value, Warning: 0.8, Critical: 0.9, Unit: "ratio"}
	}
	for name, tc := range map[string]struct {
		health.Measure
		position int
		status   health.Status
		text     string
	}{
		"half of the limit":       {ratio(0.4), 360, health.OK, "40 % of 80 %"},
		"at the limit":            {ratio(0.8), 720, health.Warning, "80 % of 80 %"},
		"between the limits":      {ratio(0.85), 810, health.Warning, "85 % of 80 %"},
		"critical":                {ratio(0.9), 900, health.Critical, "90 % of 90 %"},
		"far beyond":              {ratio(5), 1000, health.Critical, "500 % of 90 %"},
		"nothing":                 {ratio(0), 4, health.OK, "0 % of 80 %"},
		"time is left":            {health.Measure{Value: 14 * day, Warning: 7 * day, Critical: day, Unit: "seconds", BadIfLow: true}, 360, health.OK, "14 days of 7 days"},
		"less time is left":       {health.Measure{Value: 4 * day, Warning: 7 * day, Critical: day, Unit: "seconds", BadIfLow: true}, 810, health.Warning, "4 days of 7 days"},
		"no time is left":         {health.Measure{Value: 0, Warning: 7 * day, Critical: day, Unit: "seconds", BadIfLow: true}, 930, health.Critical, "0 ms of 24 h"},
		"only critical":           {health.Measure{Value: 1, Critical: 2, Unit: "count"}, 450, health.OK, "1 of 2"},
		"beyond the only warning": {health.Measure{Value: 3, Warning: 2, Unit: "count"}, 760, health.Warning, "3 of 2"},
	} {
		m := measure{tc.Measure}
		if text := m.Now() + " of " + m.Limit(); m.Position() != tc.position || m.Status() != tc.status || text != tc.text {
			t.Errorf("%s: %d %v %s, want %d %v %s", name, m.Position(), m.Status(), text, tc.position, tc.status, tc.text)
		}
	}
}

package history

import (
	"net/url"
	"testing"
	"time"
)

// Every time that a command or a page prints can be given back to it.
func TestParseTime(t *testing.T) {
	now := time.Date(2027, 1, 1, 22, 30, 0, 0, time.FixedZone("", -12*60*60)) // January 2, 10:30 UTC
	for written, want := range map[string]string{
		"09:00":                     "2027-01-02 09:00:00",
		"9:00":                      "2027-01-02 09:00:00",
		"10:29:59 UTC":              "2027-01-02 10:29:59",
		"10:31":                     "2027-01-01 10:31:00",
		"00:00":                     "2027-01-02 00:00:00",
		"Jan 2 09:06":               "2027-01-02 09:06:00",
		"Jan  2 09:06:38":           "2027-01-02 09:06:38",
		"Dec 28 09:06 UTC":          "2026-12-28 09:06:00",
		"Feb 29 12:00":              "2024-02-29 12:00:00",
		"2026-12-24":                "2026-12-24 00:00:00",
		"2026-12-24 18:00":          "2026-12-24 18:00:00",
		"2026-12-24T18:00:05":       "2026-12-24 18:00:05",
		"2026-12-24T18:00:00+01:00": "2026-12-24 17:00:00",
	} {
		got, err := ParseTime(written, now)
		if err != nil || got.UTC().Format(time.DateTime) != want {
			t.Errorf("%q: got %v, %v; want %s", written, got, err, want)
		}
	}
	for _, written := range []string{"", "9", "24:00", "09:60", "09:00 CET", "Feb 30 12:00", "yesterday"} {
		if got, err := ParseTime(written, now); err == nil {
			t.Errorf("%q is read as %v", written, got)
		}
	}
}

func TestEndFollowsTheBeginning(t *testing.T) {
	now := time.Date(2027, 1, 2, 9, 30, 0, 0, time.UTC)
	for query, want := range map[string]string{
		"from=09:00&to=10:00":             "2027-01-02 09:00 to 2027-01-02 10:00",
		"from=08:00&to=09:00":             "2027-01-02 08:00 to 2027-01-02 09:00",
		"from=10:00&to=11:00":             "2027-01-01 10:00 to 2027-01-01 11:00",
		"from=23:00&to=01:00":             "2027-01-01 23:00 to 2027-01-02 01:00",
		"from=2026-12-24T08:00&to=09:00":  "2026-12-24 08:00 to 2026-12-24 09:00",
		"from=Jan 2 09:00&to=Jan 2 10:00": "2027-01-02 09:00 to 2027-01-02 10:00",
		"to=10:00":                        "2027-01-01 09:00 to 2027-01-01 10:00",
		"from=09:00&to=09:00":             "from=2027-01-02 09:00 is not before to=2027-01-02 09:00",
		"from=Jan 2 09:00&to=Jan 1 10:00": "from=2027-01-02 09:00 is not before to=2027-01-01 10:00",
	} {
		parameters, _ := url.ParseQuery(query)
		r, err := ParseRange(parameters, now, time.Hour)
		got := FormatTime(r.From) + " to " + FormatTime(r.To)
		if err != nil {
			got = err.Error()
		}
		if got != want {
			t.Errorf("%s: got %s, want %s", query, got, want)
		}
	}
}

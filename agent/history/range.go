package history

import (
	"cmp"
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/base/text"
)

// Range is a part of the past.
type Range struct {
	From time.Time `json:"from"`        // its beginning
	To   time.Time `json:"to,omitzero"` // its end; missing while it lasts
}

// timeLayout is how the address of a page and its fields have a time, in UTC.
const timeLayout = "2006-01-02 15:04"

// FormatTime returns a time in a form that ParseTime reads.
func FormatTime(t time.Time) string { return t.UTC().Format(timeLayout) }

// ParseTime reads a time in each form in which commands, pages and JSON have it. Without a time zone it is in UTC.
// Without a date, as in "09:00", or without a year, as in "Dec 24 18:00", it is the latest such moment before now.
func ParseTime(written string, now time.Time) (time.Time, error) {
	bare := strings.TrimSuffix(written, " UTC")
	now = now.UTC()
	if t, ok := parseAny(bare, timeLayout, "2006-01-02T15:04", time.DateTime, "2006-01-02T15:04:05", time.DateOnly, time.RFC3339Nano); ok {
		return t, nil
	}
	if t, ok := parseAny(bare, "15:04", time.TimeOnly); ok {
		t = time.Date(now.Year(), now.Month(), now.Day(), t.Hour(), t.Minute(), t.Second(), 0, time.UTC)
		if !t.Before(now) {
			t = t.AddDate(0, 0, -1)
		}
		return t, nil
	}
	if t, ok := parseAny(bare, "Jan _2 15:04", time.Stamp); ok {
		return inLatestYear(t, now), nil
	}
	return time.Time{}, fmt.Errorf("%.40q is not a time in UTC such as 18:00 or 2026-12-24 18:00", written)
}

// ParseEnd reads the end of a range that begins at from, which may be zero. It may be in the future: "10:00" is the first
// such moment after from, and "Dec 24 10:00" may be up to a day after now.
func ParseEnd(written string, from, now time.Time) (time.Time, error) {
	const day = 24 * time.Hour
	if from.IsZero() {
		return ParseTime(written, now)
	}
	if _, hasNoDate := parseAny(strings.TrimSuffix(written, " UTC"), "15:04", time.TimeOnly); hasNoDate {
		return ParseTime(written, from.Add(day))
	}
	return ParseTime(written, now.Add(day))
}

func parseAny(written string, layouts ...string) (time.Time, bool) {
	for _, layout := range layouts {
		if t, err := time.Parse(layout, written); err == nil {
			return t, true
		}
	}
	return time.Time{}, false
}

// inLatestYear moves t to the latest year in which it is before now.
func inLatestYear(t, now time.Time) time.Time {
	for year := now.Year(); ; year-- {
		moved := t.AddDate(year-t.Year(), 0, 0)
		exists := moved.Day() == t.Day() // February 29 does only in leap years
		if exists && moved.Before(now) {
			return moved
		}
	}
}

// ParseRange reads from= and to=, or since= as a duration before the end. Without them it returns the time
// of the length usual before now.
func ParseRange(parameters url.Values, now time.Time, usual time.Duration) (r Range, err error) {
	length := usual
	if written := parameters.Get("since"); written != "" {
		length, err = text.ParseDuration(written)
		if err != nil || length <= 0 {
			return r, fmt.Errorf("since=%.40q is not a duration such as 30m or 3d", written)
		}
	}
	if written := parameters.Get("from"); written != "" {
		r.From, err = ParseTime(written, now)
		if err != nil {
			return r, fmt.Errorf("from=%w", err)
		}
	}
	r.To = now
	if written := parameters.Get("to"); written != "" {
		r.To, err = ParseEnd(written, r.From, now)
		if err != nil {
			return r, fmt.Errorf("to=%w", err)
		}
	}
	r.From = cmp.Or(r.From, r.To.Add(-length))
	if !r.From.Before(r.To) {
		return r, fmt.Errorf("from=%s is not before to=%s", FormatTime(r.From), FormatTime(r.To))
	}
	return r, nil
}

// EndOfMinute returns the first full minute that is not before t.
func EndOfMinute(t time.Time) time.Time {
	return t.Add(time.Minute - time.Nanosecond).Truncate(time.Minute)
}

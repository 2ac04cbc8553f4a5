package history

import (
	"fmt"
	"net/url"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/base/text"
)

// Range is a part of the past.
type Range struct{ From, To time.Time }

// timeLayout is how the address of a page and its fields have a time, in UTC.
const timeLayout = "2006-01-02 15:04"

// FormatTime returns a time in a form that ParseTime reads.
func FormatTime(t time.Time) string { return t.UTC().Format(timeLayout) }

// ParseTime reads a time as pages have it, or with seconds and a time zone as JSON has it.
func ParseTime(written string) (time.Time, error) {
	for _, layout := range []string{timeLayout, "2006-01-02T15:04", time.DateTime, time.DateOnly, time.RFC3339Nano} {
		if t, err := time.Parse(layout, written); err == nil {
			return t, nil
		}
	}
	return time.Time{}, fmt.Errorf("%.40q is not a time in UTC such as %s", written, "2026-12-24 18:00")
}

// ParseRange reads from= and to=, or since= as a duration before the end. Without them it returns the time
// of the length usual before now.
func ParseRange(parameters url.Values, now time.Time, usual time.Duration) (r Range, err error) {
	r.To = now
	r.From = r.To.Add(-usual)
	if written := parameters.Get("since"); written != "" {
		since, err := text.ParseDuration(written)
		if err != nil || since <= 0 {
			return r, fmt.Errorf("since=%.40q is not a duration such as 30m or 3d", written)
		}
		r.From = r.To.Add(-since)
	}
	if written := parameters.Get("to"); written != "" {
		length := r.To.Sub(r.From)
		r.To, err = ParseTime(written)
		if err != nil {
			return r, fmt.Errorf("to=%w", err)
		}
		r.From = r.To.Add(-length)
	}
	if written := parameters.Get("from"); written != "" {
		r.From, err = ParseTime(written)
		if err != nil {
			return r, fmt.Errorf("from=%w", err)
		}
	}
	if !r.From.Before(r.To) {
		return r, fmt.Errorf("from=%s is not before to=%s", FormatTime(r.From), FormatTime(r.To))
	}
	return r, nil
}

// EndOfMinute returns the first full minute that is not before t.
func EndOfMinute(t time.Time) time.Time {
	return t.Add(time.Minute - time.Nanosecond).Truncate(time.Minute)
}

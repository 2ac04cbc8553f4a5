package page

import (
	"time"

	"github.com/grapevine-mesh/grapevine/agent/history"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
)

// timeRange is a part of the past, as pages show it.
type timeRange history.Range

func (r timeRange) overlaps(other timeRange) bool {
	return r.From.Before(other.To) && other.From.Before(r.To)
}

// withMargin adds some time before and after, up to full minutes.
func (r timeRange) withMargin() timeRange {
	margin := max(5*time.Minute, r.To.Sub(r.From)/4)
	return timeRange{From: r.From.Add(-margin).Truncate(time.Minute), To: history.EndOfMinute(r.To.Add(margin))}
}

// isLong reports whether the time of day does not say enough.
func (r timeRange) isLong() bool { return r.To.Sub(r.From) > 24*time.Hour }

// Clock is the time of day, with the date where that is needed.
func (r timeRange) Clock(t time.Time) string {
	if r.isLong() || t.Before(r.From) || t.After(r.To) {
		return t.UTC().Format("Jan 2 15:04")
	}
	return t.UTC().Format("15:04")
}

// Describe is the time in words.
func (r timeRange) Describe() string {
	from := r.From.UTC()
	to := r.To.UTC()
	if from.Format(time.DateOnly) == to.Format(time.DateOnly) {
		return from.Format("Jan 2 15:04") + " to " + to.Format("15:04")
	}
	return from.Format("Jan 2 15:04") + " to " + to.Format("Jan 2 15:04")
}

// Length is how long the time is, in words.
func (r timeRange) Length() string { return text.Duration(r.To.Sub(r.From)) }

// position returns where t is in r: 0 at its beginning, and 1 at its end.
func (r timeRange) position(t time.Time) float64 {
	return min(max(t.Sub(r.From).Seconds()/r.To.Sub(r.From).Seconds(), 0), 1)
}

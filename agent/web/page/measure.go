package page

import (
	"cmp"
	"math"

	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// measure is a measured value, as the page of a node shows it.
type measure struct{ health.Measure }

// All values have one scale, in thousandths, so that one look along its two limits finds what is close.
const (
	scaleWarning  = 720 // where the limit for a warning is
	scaleCritical = 900 // where the critical limit is
	scaleEnd      = 1000
)

// Position is how far the value is on the scale.
func (m measure) Position() int {
	const minPosition = 4 // so that a small value can be seen
	line := scaleWarning
	if m.Warning == 0 {
		line = scaleCritical
	}
	share := m.shareOf(cmp.Or(m.Warning, m.Critical))
	switch {
	case share < 1:
		return max(minPosition, int(share*float64(line)))
	case m.Warning == 0 || m.Critical == 0:
		return line + 40 // beyond its only limit
	}
	toCritical := (m.Value - m.Warning) / (m.Critical - m.Warning)
	if m.Critical == m.Warning {
		toCritical = 1
	}
	return int(min(scaleEnd, math.Round(scaleWarning+toCritical*(scaleCritical-scaleWarning))))
}

// shareOf is how much of a limit the value has used up.
func (m measure) shareOf(limit float64) float64 {
	if !m.BadIfLow {
		return m.Value / limit
	}
	if m.Value <= 0 {
		return 1
	}
	return min(limit/m.Value, 1)
}

// Status is what the value means by itself.
func (m measure) Status() health.Status {
	isReached := func(limit float64) bool {
		if m.BadIfLow {
			return limit > 0 && m.Value <= limit
		}
		return limit > 0 && m.Value >= limit
	}
	switch {
	case isReached(m.Critical):
		return health.Critical
	case isReached(m.Warning):
		return health.Warning
	}
	return health.OK
}

// HasLimit reports whether the value can be bad at all. People can switch limits off.
func (m measure) HasLimit() bool { return m.Warning > 0 || m.Critical > 0 }

// Now is the value in words.
func (m measure) Now() string { return m.format(m.Value) }

// Limit is the limit that gives the value its status, in words. For a value that is OK, it is the next one.
func (m measure) Limit() string {
	limit := cmp.Or(m.Warning, m.Critical)
	if m.Status() == health.Critical {
		limit = m.Critical
	}
	return m.format(limit)
}

func (m measure) format(v float64) string {
	switch {
	case m.Unit == "ratio" && v > 0 && v < 0.01:
		return "< 1 %"
	case m.Unit == "ratio":
		return text.Percent(v)
	case m.Unit == "seconds":
		return shortSeconds(v)
	}
	return text.Count(v)
}

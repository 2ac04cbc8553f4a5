package check

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// A Limit is what a measured value is compared with. Zero switches a level off.
type Limit interface{ limit() limit }

type (
	// Count limits a number of things: bad from Warning up.
	Count struct {
		Warning, Critical float64
		name              string
	}
	// Minimum limits a number of things of which too few are bad: bad below Warning.
	Minimum struct {
		Warning, Critical float64
		name              string
	}
	// Ratio limits a share between 0 and 1: bad from Warning up.
	Ratio struct {
		Warning, Critical Fraction
		name              string
	}
	// Latency limits a time: bad from Warning up.
	Latency struct {
		Warning, Critical time.Duration
		name              string
	}
	// Remaining limits the time left before something ends: bad from Warning down.
	Remaining struct {
		Warning, Critical time.Duration
		name              string
	}
)

func (l Count) limit() limit {
	return limit{l.name, l.Warning, l.Critical, atLeast, "count", text.Count}
}
func (l Minimum) limit() limit {
	return limit{l.name, l.Warning, l.Critical, below, "count", text.Count}
}
func (l Ratio) limit() limit {
	return limit{l.name, float64(l.Warning), float64(l.Critical), atLeast, "ratio", text.Percent}
}
func (l Latency) limit() limit {
	return limit{l.name, l.Warning.Seconds(), l.Critical.Seconds(), atLeast, "seconds", text.Seconds}
}
func (l Remaining) limit() limit {
	return limit{l.name, l.Warning.Seconds(), l.Critical.Seconds(), atMost, "seconds", func(v float64) string {
		return text.Duration(time.Duration(v * float64(time.Second)))
	}}
}

// Named returns the limit with a name for what it limits. Those in the settings have the name of their key.
func (l Count) Named(name string) Count {
	l.name = name
	return l
}

// IsReachedBy reports whether a duration would be a finding.
func (l Latency) IsReachedBy(took time.Duration) bool {
	status, _ := l.limit().judge(took.Seconds())
	return status != health.OK
}

// Fraction is a number from 0 to 1. In the configuration it may be a percentage: 85%.
type Fraction float64

// UnmarshalText implements encoding.TextUnmarshaler.
func (f *Fraction) UnmarshalText(written []byte) error {
	number, isPercentage := strings.CutSuffix(string(written), "%")
	value, err := strconv.ParseFloat(strings.TrimSpace(number), 64)
	if err != nil || math.IsNaN(value) || math.IsInf(value, 0) {
		return fmt.Errorf("expected a number such as 0.85 or 85%%, got %q", written)
	}
	if isPercentage {
		value /= 100
	}
	*f = Fraction(value)
	return nil
}

// ForLifetime is the limit for a certificate that is valid for a time in all. One with a short life is
// renewed often: it may have 5 % and 2 % of that left.
func (l Remaining) ForLifetime(life time.Duration) Remaining {
	return Remaining{Warning: min(l.Warning, life/20), Critical: min(l.Critical, life/50), name: l.name}
}

type limit struct {
	name              string  // of what it limits; may be empty
	warning, critical float64 // in the base unit; 0 switches the level off
	reached           func(value, level float64) bool
	unit              string
	text              func(value float64) string
}

func atLeast(value, level float64) bool { return value >= level }
func atMost(value, level float64) bool  { return value <= level }
func below(value, level float64) bool   { return value < level }

// judge returns the status of a value and the level that decided it: the one that was
// reached, or the first one that could be.
func (l limit) judge(value float64) (health.Status, float64) {
	switch {
	case l.critical > 0 && l.reached(value, l.critical):
		return health.Critical, l.critical
	case l.warning > 0 && l.reached(value, l.warning):
		return health.Warning, l.warning
	case l.warning > 0:
		return health.OK, l.warning
	}
	return health.OK, l.critical
}

// measure returns a measured value with its limits.
func (l limit) measure(value float64) health.Measure {
	return health.Measure{
		What:     l.name,
		Value:    value,
		Warning:  l.warning,
		Critical: l.critical,
		Unit:     l.unit,
		BadIfLow: l.reached(0, 1), // 0 would reach a limit of 1
	}
}

// ValidateLimit returns what is wrong with a limit. Validate does that for all limits in the settings.
func ValidateLimit(l Limit) error { return l.limit().validate() }

func (l limit) validate() error {
	switch {
	case l.warning < 0 || l.critical < 0:
		return errors.New("below zero")
	case l.unit == "ratio" && max(l.warning, l.critical) > 1:
		return errors.New("a ratio is at most 1: write 0.85 or 85%")
	case l.warning > 0 && l.critical > 0 && l.warning != l.critical && !l.reached(l.critical, l.warning):
		return errors.New("critical is reached before warning")
	}
	return nil
}

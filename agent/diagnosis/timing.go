package diagnosis

import (
	"time"

	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// A cause may be noticed later than its effects, by this much.
const (
	shortDelay = 15 * time.Second // what most checks take to see and confirm a change
	usualDelay = 2 * time.Minute  // a limit that is crossed gradually, or a pod that has to crash several times
	longDelay  = 12 * time.Minute // a check that runs rarely, or waits long before it complains
)

const (
	// permanentAfter is how long a problem has to stay the same to do no new harm.
	permanentAfter = 12 * time.Hour
	// lately is the time within which the effects of a sudden fault show.
	lately = 10 * time.Minute
)

// delay returns how long it may take to notice p.
func (p *problem) delay() time.Duration {
	switch {
	case !p.reported && !p.isOwnBoot:
		return shortDelay // the time of a node's last frame is exact
	case p.fault.Late && !p.Form.IsStopped():
		return longDelay
	}
	return usualDelay
}

// beganClearlyAfter reports whether p began later than the other problem, by more than it takes to notice p.
// That a check has no result says nothing about when a fault began.
func (p *problem) beganClearlyAfter(other *problem) bool {
	return other.Status != health.Unknown && p.Start().Sub(other.Since) > p.delay()
}

// isTooLateFor reports whether the harm of p began too late to explain an effect. A doubtful suspect gets less time,
// unless it is of a kind that is noticed slowly.
func (p *problem) isTooLateFor(effect *problem, doubtful bool) bool {
	if !doubtful || p.fault.Level == fault.Ground || p.isOwnBoot {
		return p.harmSince.Sub(effect.Since) > p.delay()
	}
	later := p.harmSince.Sub(effect.Start())
	if p.delay() == longDelay {
		return later > lately
	}
	return later > shortDelay
}

// isUnchangedSince reports whether p has done the same harm since before a moment.
func (p *problem) isUnchangedSince(moment time.Time) bool {
	return p.harmSince.Before(moment) && p.Since.Before(moment)
}

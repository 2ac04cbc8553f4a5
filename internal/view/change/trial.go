package change

import (
	"cmp"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

const (
	// TrialTime is how long something has to work after a change has taken effect. All frequent checks run several
	// times meanwhile.
	TrialTime = 45 * time.Second
	// LateGrace is how much longer the checks may take that run rarely, or wait for a sign to repeat.
	LateGrace = 2 * time.Minute
)

// Trial is a difference from the state in which a part of a node has last worked. It may explain a problem that has
// begun before the part has worked with it. What and Before compare with that state, however many edits it took.
type Trial struct {
	Change
	Thing    fault.Thing `json:"thing"`    // on which it acts
	Earliest time.Time   `json:"earliest"` // when it was made at the earliest; Time may be that of the scan

	// These say when it has been tried. Each is zero if that does not apply, or has not happened.

	AtOnce    Period `json:"at_once,omitzero"`
	AtRestart Period `json:"at_restart,omitzero"`
	// AtPodStart lasts until a pod has started with the change, and has no end before that.
	AtPodStart Period `json:"at_pod_start,omitzero"`

	Restart time.Time `json:"restart,omitzero"` // when the program has started with the change, if it was seen
	// ReadAtStart is set if a program reads the thing when it starts. One that exits at once is never seen to run.
	ReadAtStart bool `json:"read_at_start,omitempty"`

	// Older has the problems that the node had before the change, and that seem new because its agent has restarted.
	Older []ProblemID `json:"older,omitempty"`
}

// ProblemID stands for a check and its subject.
type ProblemID uint32

// IDOfProblem is the same in all versions.
func IDOfProblem(r *health.Result) ProblemID {
	return ProblemID(crc32.ChecksumIEEE([]byte(r.Check + " " + r.Subject)))
}

// Period is a span of time.
type Period struct {
	From time.Time `json:"from"`
	To   time.Time `json:"to,omitzero"` // zero: it has not ended
}

// Contains reports whether a moment is in the period, or at most grace after it.
func (p Period) Contains(moment time.Time, grace time.Duration) bool {
	hasBegun := !p.From.IsZero() && !moment.Before(p.From)
	hasEnded := !p.To.IsZero() && moment.After(p.To.Add(grace))
	return hasBegun && !hasEnded
}

// WaitsForRestartAt reports whether the change had been made at a moment, and its program had not been seen to run with it.
func (t *Trial) WaitsForRestartAt(moment time.Time) bool {
	hadNotRun := t.Restart.IsZero() || t.Restart.After(moment)
	return t.ReadAtStart && t.Earliest.Before(moment) && hadNotRun
}

// Fact returns the trial as other nodes get it.
func (t *Trial) Fact() health.Fact {
	shared := *t
	shared.Change = t.bounded()
	value, _ := json.Marshal(shared) // fails only after the year 9999
	return health.Fact{Name: health.ChangeOnTrial, Subject: fmt.Sprintf("%08x", crc32.ChecksumIEEE(value)), Value: string(value)}
}

// TrialsOf returns the trials of a node, even if it is down. Their times are by the clock of this host.
func TrialsOf(n *clusterview.Node) (trials []Trial) {
	snapshot := cmp.Or(n.Snapshot, n.Last)
	for _, f := range snapshot.FactsOf(health.ChangeOnTrial) {
		var t Trial
		if err := json.Unmarshal([]byte(f.Value), &t); err == nil && t.Shift(ClockOffset(snapshot)) {
			t.Change = t.bounded()
			trials = append(trials, t)
		}
	}
	return trials
}

// Shift adds an offset to all times. It returns false if JSON can no longer express one of them.
func (t *Trial) Shift(offset time.Duration) (isValid bool) {
	for _, moment := range []*time.Time{
		&t.Time, &t.Earliest, &t.Restart,
		&t.AtOnce.From, &t.AtOnce.To, &t.AtRestart.From, &t.AtRestart.To, &t.AtPodStart.From, &t.AtPodStart.To,
	} {
		if !moment.IsZero() {
			*moment = moment.Add(offset).UTC()
		}
		if moment.Year() < 1 || moment.Year() > 9999 {
			return false
		}
	}
	return true
}

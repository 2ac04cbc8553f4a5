package diagnosis

import (
	"fmt"
	"math"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/view/change"
)

// Hints are changes and differences that may explain a problem. They are shown, and decide no cause.
type Hints struct {
	Changes     []ChangeHint     `json:"changes,omitempty"`     // what differs from the last good state, the nearest first
	Differences []DifferenceHint `json:"differences,omitempty"` // what all failing nodes have, and no healthy one
}

// ChangeHint is a change that concerns a problem.
type ChangeHint struct {
	change.Change
	Nodes         []string `json:"nodes"`          // the nodes that had this change
	SecondsBefore float64  `json:"seconds_before"` // how long before the problem; negative if it was noticed later
	// AtRestart is true if the change was made earlier, and has taken effect only when its program was started again.
	AtRestart bool      `json:"at_restart,omitempty"`
	Restart   time.Time `json:"restart,omitzero"` // when that was, if it is known
}

func newChangeHint(t *change.Trial, node string, began time.Time) ChangeHint {
	before := began.Sub(t.Time)
	hint := ChangeHint{Change: t.Change, Nodes: []string{node}, SecondsBefore: math.Round(before.Seconds())}
	hint.AtRestart = t.ReadAtStart && before > change.TrialTime+change.LateGrace
	if hint.AtRestart && t.AtRestart.Contains(began, change.LateGrace) {
		hint.Restart = t.Restart
	}
	return hint
}

// DifferenceHint is what sets the nodes of a problem apart.
type DifferenceHint struct {
	change.Oddity
	Since  time.Time `json:"since,omitzero"`   // when the first of them got the value, if that was in the last day
	Before string    `json:"before,omitempty"` // what it had before
}

// Text says what was changed, where and when. It has no label.
func (c ChangeHint) Text() string {
	when := "at about the time of the problem"
	if c.SecondsBefore >= 1 {
		when = text.Duration(time.Duration(c.SecondsBefore)*time.Second) + " before the problem"
	} else if !c.Noticed {
		when = "just before the problem"
	}
	if c.AtRestart {
		when += ", in effect since the restart"
	}
	if !c.Restart.IsZero() {
		when += " at " + c.Restart.UTC().Format("15:04") + " UTC"
	}
	return fmt.Sprintf("%s on %s (%s), %s", c.Title(), text.List(c.Nodes, 2), c.What, when)
}

// Text says what only the failing nodes have. It has no label.
func (d DifferenceHint) Text() string {
	value := d.Value
	if d.Before != "" {
		value += " since " + d.Since.UTC().Format("15:04") + " UTC"
	}
	return fmt.Sprintf("%s is %s; the usual value on the %d healthy nodes is %s", d.Title(), value, d.Healthy, d.Usual)
}

// Count is the number of hints.
func (h Hints) Count() int { return len(h.Changes) + len(h.Differences) }

// Roots returns the groups that follow from no other one.
func (s *Status) Roots() (roots []*Group) {
	for i := range s.Causes {
		roots = append(roots, &s.Causes[i].Group)
	}
	for i := range s.Unexplained {
		roots = append(roots, &s.Unexplained[i])
	}
	return roots
}

// savedHints returns the hints of a saved incident by ID. It does not have the facts to find them again.
func (s *Status) savedHints() map[string]Hints {
	hints := map[string]Hints{}
	for _, g := range s.Roots() {
		if g.Hints.Count() > 0 {
			hints[g.ID] = g.Hints
		}
	}
	return hints
}

package report

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/agent/history"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// choiceTolerance is how far an incident may be from the chosen time. Each node has its own clock, and learns of an
// incident at another moment.
const choiceTolerance = 2 * time.Minute

// ErrNoIncident means that the history has no incident that fits a Choice.
var ErrNoIncident = errors.New("no incident is recorded")

// Choice names an incident in a way that means the same on every node, which its ID does not.
type Choice struct {
	At    time.Time // a time during the incident; zero: the last one
	Cause string    // the ID of one of its problems, or the fault with which that begins; empty: any
}

// ChoiceOf returns the choice of the incident that a problem belongs to.
func ChoiceOf(p *history.Problem) Choice { return Choice{At: p.Start(), Cause: p.ID} }

// Link returns the address of the report, relative to the status page.
func (c Choice) Link() string {
	parameters := url.Values{}
	if !c.At.IsZero() {
		parameters.Set("at", c.At.UTC().Format(time.RFC3339))
	}
	if c.Cause != "" {
		parameters.Set("cause", c.Cause)
	}
	return "report?" + strings.ReplaceAll(parameters.Encode(), "%3A", ":")
}

func (c Choice) command() string {
	command := "grapevine report --at=" + c.At.UTC().Format(time.RFC3339)
	if c.Cause != "" {
		command += " --cause=" + text.ShellQuote(c.Cause)
	}
	return command
}

// find returns the chosen incident, or nil.
func (c Choice) find(incidents []history.Incident) *history.Incident {
	type candidate struct {
		incident *history.Incident
		distance time.Duration // from At to the time of the problem
		isMinor  bool
		offset   time.Duration // from its beginning to At
	}
	var candidates []candidate
	for i := range slices.Backward(incidents) {
		incident := &incidents[i]
		isMinor := len(incident.Causes) == 0 && incident.Status() != health.Critical
		for _, p := range incident.Problems() {
			found := candidate{incident: incident, isMinor: isMinor}
			if !c.At.IsZero() {
				found.distance = c.distanceTo(&p)
				found.offset = c.At.Sub(p.Start()).Abs()
			}
			if c.names(&p) && found.distance <= choiceTolerance {
				candidates = append(candidates, found)
			}
		}
	}
	if len(candidates) == 0 {
		return nil
	}
	return slices.MinFunc(candidates, func(a, b candidate) int {
		// With a name, a severe incident nearby must not take the place of the one that is meant.
		byWeight := 0
		if c.Cause == "" {
			byWeight = cmp.Compare(health.BoolValue(a.isMinor), health.BoolValue(b.isMinor))
		}
		return cmp.Or(cmp.Compare(a.distance, b.distance), byWeight, cmp.Compare(a.offset, b.offset))
	}).incident
}

func (c Choice) names(p *history.Problem) bool {
	return c.Cause == "" || c.Cause == p.ID || c.Cause == diagnosis.FaultOfID(p.ID)
}

// distanceTo counts the whole minute in which a problem began, because the history shows no seconds.
func (c Choice) distanceTo(p *history.Problem) time.Duration {
	early := p.Start().Truncate(time.Minute).Sub(c.At)
	late := c.At.Sub(cmp.Or(p.To, c.At))
	return max(0, early, late)
}

// notFound says what was looked for, and what the history lacks of that time.
func (c Choice) notFound(r *record) error {
	what := ""
	if c.Cause != "" {
		what = fmt.Sprintf(" with the cause %.100q", c.Cause)
	}
	when := " in the last " + text.Duration(history.Retention)
	searched := history.Range{From: r.until.Add(-history.Retention), To: r.until}
	if !c.At.IsZero() {
		when = " at " + text.Time(c.At)
		searched = history.Range{From: c.At.Add(-choiceTolerance), To: c.At.Add(choiceTolerance)}
	}
	sentences := append(r.holes(searched), "To see what is recorded, run grapevine history --since=30d")
	return fmt.Errorf("%w%s%s. %s", ErrNoIncident, what, when, strings.Join(sentences, " "))
}
